import { IncomingMessage } from "node:http";

/**
 * A request that counts as an upgrade only if it asks for a WebSocket. Java and `curl --http2` offer an upgrade to HTTP/2 with
 * ordinary requests. The option `shouldUpgradeCallback` of Node.js does the same, but version 22.19 lacks it.
 */
export class ApiMessage extends IncomingMessage {
  /** Not a private field, because the constructor of the base class sets `upgrade` before such a field exists. */
  declare offersUpgrade: boolean | null;

  get upgrade(): boolean {
    if (!this.offersUpgrade) return false;
    return this.method === "CONNECT" || this.headers.upgrade?.toLowerCase() === "websocket";
  }

  set upgrade(isOffered: boolean | null) {
    this.offersUpgrade = isOffered;
  }
}
