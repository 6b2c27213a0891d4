// The worker of live/clock.ts. It wakes the page ten times a second.
setInterval(() => postMessage("tick"), 100);
