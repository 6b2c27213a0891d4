/** Instructions of classic BPF. A jump has the numbers of instructions to skip if it is true, and if it is false. */
const LOAD_WORD = 0x20;
const LOAD_HALF = 0x28;
const LOAD_LENGTH = 0x80;
const IF_EQUAL = 0x15;
const IF_ABOVE = 0x25;
const RETURN = 0x06;
/** Offsets in an Ethernet frame with an IPv4 header without options. */
const IP_HEADER = 14;
const DESTINATION_ADDRESS = 30;
const DESTINATION_PORT = 36;
/** Results for `tc`. */
const DROP = 2;
const NEXT_FILTER = 0xffff_ffff;
/** Above the size of any packet, also of one that the kernel has not split yet. */
const ANY_BYTES = 2 ** 30;

/** A program for `tc filter … bpf bytecode` that drops the packets to an address that have one of the ports or are too large. */
export function dropFilter(rule: { address: string; ports: readonly number[]; packetBytesMax: number }): string {
  const { address, ports, packetBytesMax } = rule;
  const program = [
    [LOAD_WORD, 0, 0, DESTINATION_ADDRESS],
    [IF_EQUAL, 0, ports.length + 3, Buffer.from(address.split(".").map(Number)).readUInt32BE()],
    [LOAD_HALF, 0, 0, DESTINATION_PORT],
    ...ports.map((port, i) => [IF_EQUAL, ports.length - i + 2, 0, port]),
    [LOAD_LENGTH, 0, 0, 0],
    [IF_ABOVE, 1, 0, IP_HEADER + Math.min(packetBytesMax, ANY_BYTES)],
    [RETURN, 0, 0, NEXT_FILTER],
    [RETURN, 0, 0, DROP],
  ];
  return [program.length, ...program.map((instruction) => instruction.join(" "))].join(",");
}
