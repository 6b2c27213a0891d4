// Ends this process when its parent has ended. Neither npm nor a process that was killed passes a signal on.
const parent = process.ppid;
setInterval(() => process.ppid === parent || process.kill(process.pid, "SIGTERM"), 1_000).unref();
