// The machines that a command reaches by SSH. They are never stored.

/** `ssh` puts a host into shell commands of its configuration, and takes a leading dash for an option. So neither is allowed. */
export const SSH_HOST = /^(?:\w[\w.-]*@)?(?:\w[\w.-]*|\[[\da-fA-F:]+\])(?::\d{1,5})?$/;
export const HOSTS_RULE = "hosts must list machines as HOST, USER@HOST, or USER@HOST:PORT";

export function isSshHost(host: unknown): host is string {
  return typeof host === "string" && SSH_HOST.test(host);
}
