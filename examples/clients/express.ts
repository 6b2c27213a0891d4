// An Express application that is the service `shop`, and calls the service `orders` of fastify.ts by its name.
import { connect, isDisterError } from "@dister/client";
import express, { type NextFunction, type Request, type Response } from "express";

const dister = connect();
const app = express();

app.get("/up", (_request, response) => void response.send("up"));

app.get("/cart/:id", async (request, response) => {
  const reply = await dister.fetch(`http://orders/orders/${encodeURIComponent(request.params.id)}`);
  response.status(reply.status).json(await reply.json());
});

// A service without a usable instance.
app.use((error: unknown, _request: Request, response: Response, next: NextFunction) => {
  if (isDisterError(error)) response.status(503).json({ error: error.code });
  else next(error);
});

const server = app.listen(Number(process.env.PORT ?? 0), process.env.HOST ?? "0.0.0.0");
// At SIGTERM: waits until the callers use other instances, finishes the open requests, and ends the process.
const { instance } = await dister.register("shop", server, { check: "/up", drainOnSignal: true });
console.log(`shop listens on port ${instance?.port}`);
