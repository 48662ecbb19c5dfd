/**
 * Assertions. A failed assertion is a programming error, never an operating error.
 *
 * In a simulated run, run/execute turns an `InvariantViolation` into the verdict `crash` with seed and step. Conditions
 * that occur in operation (a late message, a full disk) are passed as data and never thrown from here.
 */

/** Thrown when the program contradicts itself; `context` names the node and the step at which it happened. */
export class InvariantViolation extends Error {
  static override readonly name = 'InvariantViolation';
  override readonly name = 'InvariantViolation';
  readonly context: Readonly<Record<string, string | number>>;

  constructor(message: string, context: Readonly<Record<string, string | number>> = {}, options?: ErrorOptions) {
    super(message, options);
    this.context = context;
  }
}

/**
 * Asserts `condition`; the message says what must hold. On hot paths pass a function, so that the message is built only
 * on failure.
 */
export function assert(
  condition: unknown,
  message: string | (() => string),
  context?: Readonly<Record<string, string | number>>,
): asserts condition {
  if (!condition) throw new InvariantViolation(typeof message === 'string' ? message : message(), context);
}

/** Marks a branch that the types exclude; reaching it is a bug. */
export function unreachable(value: never, what: string): never {
  throw new InvariantViolation(`unreachable ${what}: ${String(value)}`);
}

/** Requires a safe integer in [min, max] and returns it. */
export function assertInteger(value: number, title: string, min: number, max: number): number {
  if (Number.isSafeInteger(value) && value >= min && value <= max) return value;
  throw new InvariantViolation(`"${title}" expected an integer in [${min}, ${max}], got ${value}`);
}

/** Requires that `value` is present and returns it. */
export function present<T>(value: T | undefined | null, what: string): T {
  if (value === undefined || value === null) throw new InvariantViolation(`${what} is missing`);
  return value;
}
