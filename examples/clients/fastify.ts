// A Fastify application that is the service `orders`, and calls the service `stock` by its name.
import { connect, isDisterError } from "@dister/client";
import Fastify from "fastify";

const dister = connect();
const app = Fastify();

app.get("/up", () => "up");

app.get<{ Params: { id: string } }>("/orders/:id", async ({ params: { id } }) => {
  const reply = await dister.fetch(`http://stock/items/${encodeURIComponent(id)}`);
  return { id, isInStock: reply.ok };
});

// A service without a usable instance.
app.setErrorHandler((error, _request, reply) => {
  if (!isDisterError(error)) throw error;
  return reply.code(503).send({ error: error.code });
});

// Runs after the last request, which can still need the client. Closing it also removes the instance.
app.addHook("onClose", () => dister.close());

// Fastify's default is localhost, which other machines cannot reach.
await app.listen({ port: Number(process.env.PORT ?? 0), host: process.env.HOST ?? "0.0.0.0" });
await dister.register("orders", app.server, { check: "/up", drainOnSignal: true });

// This listener gets the signal after the drain and the last request.
process.once("SIGTERM", () => void app.close());
