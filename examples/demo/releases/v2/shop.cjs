// A good release: it lowers the price.
const { createServer } = require("node:http");

const { PORT, HOST, CURRENCY } = process.env;
const cart = { item: "tea" };
const routes = {
  "/up": () => "ok",
  "/price": () => `7.90 ${CURRENCY}`,
  "/checkout": () => `ordered ${cart.item}`,
};

createServer(({ method, url }, response) => {
  try {
    if (url in routes) response.end(routes[url]());
    else response.writeHead(404).end();
  } catch (error) {
    console.error(`${method} ${url}: ${error.message}`);
    response.writeHead(500).end();
  }
}).listen(PORT, HOST);
