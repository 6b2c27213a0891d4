import * as library from "@dister/client";
import usesClient from "./uses-client.cjs";

// The client is not closed: an idle client lets the process end.
const client = library.connect();
void usesClient(client, library).then(() => client.kv.set("from", "server"));
