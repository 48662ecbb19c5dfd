/** An operation that was not carried out. The message is for the owner and contains no secret. */
export class OperationRefused extends Error {
  static override readonly name = 'OperationRefused';
  override readonly name = 'OperationRefused';
  readonly kind: RefusalKind;
  /** The word with which the role declined. It does not travel by HTTP. */
  readonly reason: string | undefined;

  constructor(kind: RefusalKind, message: string, reason?: string) {
    super(message);
    this.kind = kind;
    this.reason = reason;
  }
}

/** Each kind of refusal with its HTTP status and its meaning. */
export const refusals = {
  invalid: [400, 'The input is malformed or does not fit the schema'],
  unauthorized: [401, 'The token is missing or wrong'],
  forbidden: [403, 'The request comes from a page of another origin'],
  unknown: [404, 'There is no such operation'],
  wrongMethod: [405, 'The operation does not take this method'],
  declined: [409, 'The node or its peer declined the operation'],
  tooLarge: [413, 'The body exceeds the size limit'],
  misdirected: [421, 'The header Host does not name this machine'],
  busy: [429, 'Too many requests, in a second or at once'],
  broken: [500, 'Orrery failed'],
  unavailable: [503, 'The node is not running, or did not answer in time'],
} as const;

export type RefusalKind = keyof typeof refusals;
