// Until `dister upgrade finish`, a write is not refused for a condition or a mark that is new in state version 6. It works as in 0.6.0.

import type { Command } from "@dister/types";
import type { TxnOperation } from "@dister/types/internal";

export function withoutFieldsOfVersion6(command: Command): Command {
  switch (command.type) {
    case "txn": {
      const { viaConsul: _viaConsul, mayUseReserve: _mayUseReserve, ...txn } = command;
      return { ...txn, then: txn.then.map(withoutKeeps), else: txn.else.map(withoutKeeps) };
    }
    case "roleSet": {
      const { revision: _revision, ...role } = command.role;
      return { ...command, role };
    }
    case "serviceSet":
    case "instanceSet": {
      const services = command.services.map(({ revision: _ofService, ...service }) => ({
        ...service,
        instances: service.instances.map(({ revision: _revision, ...instance }) => instance),
      }));
      return { ...command, services };
    }
    default:
      return command;
  }
}

function withoutKeeps(operation: TxnOperation): TxnOperation {
  if (operation.type !== "put") return operation;
  const { keeps: _keeps, ...put } = operation;
  return put;
}
