/** The error of a probe that this machine may not or cannot start. Its code becomes the output of the probe. */
export class CannotRun extends Error {
  readonly code: string;

  constructor(code: string) {
    super(code);
    this.code = code;
  }
}
