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
const registration = await dister.register("orders", app.server, { check: "/up" });

// Not `drainOnSignal`, which closes the server without Fastify's hooks. The drain comes first: a closing Fastify answers 503.
process.once("SIGTERM", () => void stop());

async function stop(): Promise<void> {
  await registration.drain().catch((error) => console.error(error));
  await app.close();
}
