# This file makes the site a workspace of its own, so that `npm start` and `npm test` install none of its tools.
updateNotifier: false
