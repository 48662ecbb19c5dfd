/**
 * Tells whether a result of `violated` (kernel/properties.ts) that a user's code did not return hides a real failure.
 * In `ensure(ok, violated(…))`, where `ensure` is a user's helper, it is made in advance and was not needed. In
 * `every((one) => ok || violated(…))` the failure is lost, because a violation is an object and thus truthy.
 *
 * Both look the same at run time, because testing an object for truth calls none of its code. So this file matches
 * patterns in the source around each call of the violation's stack trace. An unrecognised use counts as lost.
 */

let readSource: (file: string) => string | undefined = () => undefined;
let isOwnFile: (file: string) => boolean = () => false;

/**
 * Says how this thread reads a file that a stack names, and which files are Orrery's own. Without sources, a violation
 * counts as lost only if its stack has an array method such as `every`.
 */
export function readSourcesWith(read: typeof readSource, isOwn: typeof isOwnFile = isOwnFile): void {
  readSource = read;
  isOwnFile = isOwn;
}

/** The code around one call, without strings and comments. */
interface Call {
  readonly before: string;
  readonly after: string;
  /** Whether the call is in Orrery's own code. */
  readonly isOwn: boolean;
}

/** This many characters on each side of a call are read. */
const contextLength = 2_000;
const stringOrCommentPattern = /\/\/.*|\/\*[^]*?\*\/|'(?:\\.|[^'\\\n])*'|"(?:\\.|[^"\\\n])*"|`[^`]*`/gu;

function skipArguments(code: string): string {
  let depth = 0;
  for (const { 0: sign, index } of code.matchAll(/[()]/gu)) {
    depth += sign === '(' ? 1 : -1;
    if (depth === 0) return code.slice(index + 1);
  }
  return '';
}

/** `frame` is a line of a stack. */
function readCall(frame: string): Call | undefined {
  const [, file, line, column] = /^\s*at (?:[^(/]* \()?(.*):(\d+):(\d+)\)?$/u.exec(frame) ?? [];
  const source = file === undefined ? undefined : readSource(file);
  if (file === undefined || source === undefined) return undefined;

  const linesBefore = source.split('\n', Number(line) - 1);
  const offset = linesBefore.reduce((sum, { length }) => sum + length + 1, Number(column) - 1);
  const before = source.slice(0, offset).replaceAll(stringOrCommentPattern, '').slice(-contextLength);
  const after = source.slice(offset, offset + contextLength).replaceAll(stringOrCommentPattern, '');
  // tsc calls an import as `(0, orrery_1.violated)(…)`.
  return {
    before: before.replace(/(?:\(0, [\w$.]+\)|[\w$.]+)$/u, '').trimEnd(),
    after: skipArguments(after),
    isOwn: isOwnFile(file),
  };
}

/** What precedes an argument or element, a field, and the first value of a variable or parameter. */
const keepingPatterns = [
  /(?:[\w$]\(|[,[])$/u,
  /[{,]\s*[\w$]*\s*:$/u,
  /(?:\b(?:const|let|var)|[,(])\s*[\w$]+(?:\s*:[\w\s|.<>]+)?\s*=$/u,
];

/** Whether the result is handed on for a later decision. `ensure(…) && …` loses it, and `push` collects failures. */
function isKeptForLater({ before, after }: Call): boolean {
  if (after.startsWith('.') || /^[\s,]*\)\s*&&/u.test(after)) return false;
  if (/\.(?:push|add)\($|\bholds\s*:$|\b(?:if|return)\s*\($/u.test(before)) return false;
  return keepingPatterns.some((pattern) => pattern.test(before));
}

/** The code up to the end of the block in which it begins. */
function takeRestOfBlock(code: string): string {
  let depth = 0;
  for (const { 0: sign, index } of code.matchAll(/[{}]/gu)) {
    depth += sign === '{' ? 1 : -1;
    if (depth < 0) return code.slice(0, index);
  }
  return code;
}

/** Whether `&&` or `?` takes the result for true, at once or through a variable. No caller can then get it back. */
function isTakenForTrue(call: Call): boolean {
  if (!isKeptForLater(call)) return /^[\s,)]*(?:&&|\?(?![.?]))/u.test(call.after);
  const [, variable] = /\b(?:const|let|var) (\w+)(?:(?!\b(?:const|let|var|return)\b)[^;])*$/u.exec(call.before) ?? [];
  if (variable === undefined) return false;
  return new RegExp(String.raw`(?:\|\||\breturn)\s*${variable}[\s)]*&&`, 'u').test(takeRestOfBlock(call.after));
}

/** Whether the function around a call returns its result without any condition. */
function isAlwaysReturned({ before }: Call): boolean {
  const body = before.split(/=>|\bfunction\b/u).at(-1)!;
  return body === '' || (body.endsWith('return') && !/\b(?:if|case|catch|for|while)\b/u.test(body));
}

/** Whether the result is compared, as in `check(…) !== true`, at once or through a variable. */
function isCompared({ before, after }: Call): boolean {
  const [, variable] = /\b(?:const|let|var) (\w+)[^=;]*=$/u.exec(before) ?? [];
  const nextLines = after.split('\n', 3).join(' ');
  if (variable !== undefined && new RegExp(String.raw`\b${variable}\s*[!=]==`, 'u').test(nextLines)) return true;
  return /^\s*[!=]==/u.test(after);
}

/** Whether the statement around a call stores a result, which `forEach` then cannot lose. */
const isStored = ({ before }: Call): boolean => /\.push\(|[\w\s?|]=(?![=>])/u.test(before.split(/=>|[;{]/u).at(-1)!);

/** Methods that take a violation for true, or ignore it. */
const losingFramePattern = /^\s*at (?:\w+\.)?(every|some|filter|find\w*|forEach) \((?:<anonymous>|native)\)$/u;

function losesFailure(frames: readonly string[], countsRisk: boolean): boolean {
  const losing = frames.findIndex((frame) => losingFramePattern.test(frame));
  const calls = (losing < 0 ? frames : frames.slice(0, losing)).map(readCall);
  if (calls[0] === undefined) return losing >= 0;

  const [first, caller] = calls;
  const isReturned = !/(?:^|[;{})]|\belse)$/u.test(first.before);
  // A violation that is made in advance exists even if its condition holds, so `&&` only risks losing a failure.
  const isDecisive = countsRisk || !keepingPatterns.some((pattern) => pattern.test(first.before));
  if (isDecisive && isTakenForTrue(first)) return true;
  // A caller that compares the result notices the violation. Orrery's own comparison does not count for this, since
  // the user's function may have returned something else.
  const isCalledByOrrery = caller?.isOwn !== first.isOwn;
  if (isReturned && caller !== undefined && isCompared(caller) && !(isDecisive && isCalledByOrrery)) return false;

  const use = calls.find((call) => call === undefined || !isAlwaysReturned(call));
  if (use === undefined || !isKeptForLater(use)) return true;
  if (losing < 0) return false;

  const inCallback = calls.at(-1);
  if (inCallback === undefined) return true;
  if (frames[losing]!.includes('forEach')) return !isStored(inCallback);
  const afterResult = inCallback === use ? use.after.replace(/^[\s,]*\)/u, '') : inCallback.after;
  return !/^\s*(?:[!=]==|\.holds)/u.test(afterResult);
}

const judged = new Map<string, boolean>();
const judgedMax = 1_000;

/**
 * Whether a dropped violation was a failure. `origin` has the stack of the call of `violated`. With `countsRisk`, a
 * violation that was made in advance counts too, if `&&` or `?` would take it for true once its condition fails.
 */
export function isLostFailure(origin: Error, countsRisk: boolean = false): boolean {
  const { stack = '' } = origin;
  const key = `${countsRisk} ${stack}`;
  if (!judged.has(key)) {
    if (judged.size === judgedMax) judged.clear();
    // The first lines are the message and `violated`. Frames from `applyProperty` on are not the property's.
    const [own = ''] = stack.split(/\n\s*at (?:\w+\.)?applyProperty /u);
    judged.set(key, losesFailure(own.split('\n').slice(2), countsRisk));
  }
  return judged.get(key)!;
}

/**
 * Until the result is called, tells `accepted` of each element that `every` accepts, and of each answer of its test.
 * That shows the loss in `[ensure(…), ensure(…)].every(Boolean)`, where no stack has `every`.
 */
export function watchEvery(accepted: (value: unknown) => void): () => void {
  const original = Array.prototype.every;
  function every(this: unknown[], test: (...given: unknown[]) => unknown, self?: unknown): boolean {
    return original.call(this, (...given) => {
      const answer = test.apply(self, given);
      if (answer) accepted(answer === true ? given[0] : answer);
      return answer;
    });
  }
  Reflect.set(Array.prototype, 'every', every);
  return () => void Reflect.set(Array.prototype, 'every', original);
}
