import { LIMITS, type Member, type Membership, ROLE } from "@dister/types";
import { HOST_CHARS_MAX } from "@dister/types/internal";
import {
  type ArgumentCheck,
  accepts,
  checkBoolean,
  checkHexId,
  checkOneOf,
  checkPorts,
  invalidArgument,
} from "@dister/types/internal/arguments";

const checkPeerAddress = accepts.fields({ host: textOfAtMost(HOST_CHARS_MAX), ports: checkPorts });

/** Accepts a membership whose members have at least an id and an address. */
export const checkMembership = accepts.fields<Membership>({
  members: accepts.arrayOf(
    accepts.fields<Member>({
      id: checkHexId,
      name: accepts.optional(textOfAtMost(LIMITS.nameCharsMax)),
      role: accepts.optional((field, value) => checkOneOf(field, value, [ROLE.server, ROLE.monitor])),
      voter: accepts.optional(checkBoolean),
      address: checkPeerAddress,
    }),
  ),
  stateVersion: accepts.optional(accepts.integer(1, 255)),
});

function textOfAtMost(charsMax: number): ArgumentCheck {
  return (field, value) => {
    if (typeof value !== "string" || value.length > charsMax) {
      throw invalidArgument(field, value, `a string of at most ${charsMax} characters`);
    }
  };
}
