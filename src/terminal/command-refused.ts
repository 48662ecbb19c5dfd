/**
 * The error for a command that cannot be carried out. It ends with exit code 2, a message for the user and no
 * stack trace.
 */
export class CommandRefused extends Error {
  static override readonly name = 'CommandRefused';
  override readonly name = 'CommandRefused';
}
