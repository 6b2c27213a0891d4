import { machineKeyOf, ownZoneOf, zoneOfMachine } from "@dister/model/services";
import { commandLine } from "@dister/model/text";
import type { StateReader } from "@dister/types";
import { conflict } from "@dister/types/internal";

/**
 * Refuses to end an operator's drain of an instance that would stay out of use for another drain. A missing instance is left to
 * the state machine.
 * @throws DisterError `DISTER_ERR_CONFLICT`.
 */
export function assertResumable(
  state: Pick<StateReader, "instance" | "drainedMachine" | "zoneDrain">,
  service: string,
  id: string,
): void {
  const instance = state.instance({ service, id });
  if (instance === undefined) return;
  const stays = `${id} of ${service} would get no requests, because`;
  const machine = state.drainedMachine(machineKeyOf(instance));
  const zone = [zoneOfMachine(machine), ownZoneOf(instance)].find((one) => one !== undefined && state.zoneDrain(one));
  if (zone !== undefined) {
    const advice = `Run "${commandLine("node resume", { zone })}" first`;
    throw conflict("notDrained", `${stays} the zone ${zone} is drained. ${advice}`, { zone });
  }
  if (machine !== undefined) {
    const advice = `Run "${commandLine("node resume", machine.name)}" first`;
    throw conflict("notDrained", `${stays} its machine is drained. ${advice}`, { machine: machine.name });
  }
  if (instance.lease !== undefined && instance.operatorMode !== undefined)
    throw conflict("notDrained", `${stays} its own process has drained it. That drain ends with the process`);
}
