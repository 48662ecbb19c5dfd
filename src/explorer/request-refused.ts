/** The error for a request that cannot be answered: an HTTP status, and the reason for the user. */
export class RequestRefused extends Error {
  static override readonly name = 'RequestRefused';
  override readonly name = 'RequestRefused';
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}
