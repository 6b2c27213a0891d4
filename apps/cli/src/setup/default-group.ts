/** The group of a cluster that `dister init` creates without `--group`; also the default of the configuration key `Group`. */
export const DEFAULT_GROUP = "default.group.dister";
