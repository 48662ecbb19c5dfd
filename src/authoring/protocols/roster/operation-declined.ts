/** How the rules of an operation refuse it. */

/** A handler declines with a word for programs, and a message that says what to do. */
export class OperationDeclined extends Error {
  static override readonly name = 'OperationDeclined';
  override readonly name = 'OperationDeclined';
  readonly declined: string;

  constructor(declined: string, message: string) {
    super(message);
    this.declined = declined;
  }
}
