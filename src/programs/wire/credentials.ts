/** Finds credentials in a text by the names and forms around them. */

/** The characters from `start` up to `end`. */
export type Range = readonly [start: number, end: number];

const secretWords = [
  'pass(?:word|wd|phrase|code)|pwd|secret|token|credential|authorization|cookie|jwt|.signature|sessionid',
  '(?:api|access|private|signing|encryption|subscription|license|master|auth)key',
].join('|');
const secretEnding = new RegExp(
  `(?:${secretWords})(?:s|\\d|hash|digest|confirm|confirmation|key|keybase|value)?$`,
  'u',
);
const shortSecretEnding = /(?:^|[_-])(?:pass|pw|auth|sig|otp|cvv|cvc)$/iu;

/** Whether a header, field, column or variable of this name holds a credential. An idempotency token is none. */
export function isSecretName(name: string): boolean {
  const letters = name.toLowerCase().replaceAll(/[^a-z\d]/gu, '');
  if (/idempoten|fencing/u.test(letters)) return false;
  return secretEnding.test(letters) || shortSecretEnding.test(name.replaceAll(/(?<=[a-z])(?=[A-Z])/gu, '_'));
}

/** Values that reveal nothing under any name. */
const harmlessValues = [
  /^(?:true|false|null|undefined|none|on|off|yes|no|string|\*\*\*|)$/iu,
  // Placeholders of SQL, of a shell and of calls.
  /^(?:\$\d{1,3}|\?|\$[A-Z_]+|(?:Bearer )?\$?\{[\w.]+\})$/u,
  // A duration, and a relative path.
  /^(?:\d{1,5}(?:us|ms|s|m|h)|\.\.?\/[\w./-]+)$/u,
];
/** The special tokens of a language model. */
const vocabularyName = /(?:^|[_-])(?:bos|eos|pad|unk|sep|cls|mask|stop|special)[_-]?tokens?$/iu;

/** Whether a value under a secret name reveals nothing: a flag, a placeholder, or a count, as a lock's token is. */
export function isHarmless(name: string, value: string): boolean {
  if (harmlessValues.some((pattern) => pattern.test(value)) || vocabularyName.test(name)) return true;
  if (/tokens$/iu.test(name)) return /^-?[\d.,_]{1,20}(?![\w-])/u.test(value);
  return /(?:token|auth)$/iu.test(name) && /^(?:\d{1,5}|None|True|False)[,;.)]*$/u.test(value);
}

/** The first group of each is a credential. */
const forms = [
  // The user and password of a URL.
  /:\/\/([^\s/?#"`]{1,1024})@/dgu,
  /:\/\/([^\s/:@"`]{1,256}:(?!\d{1,5}…)[^\s/@"`]{1,256})…/dgu,
  /\b(?:Bearer|Basic) ((?![a-z]{1,14}\b(?![-.=]))[\w.~+/=-]{6,})/dgu,
  // A JSON Web Token.
  /(?<![\w-])(eyJ[\w-]{8,}\.[\w.-]*)/dgu,
  // The keys of well-known services.
  /(?<![\w-])((?:hf|gh[opsu])_[A-Za-z\d]{30,}|(?:sk-|[sr]k_live_|xox[abp]-|glpat-)(?=[\w-]{0,40}[A-Z])[\w-]{20,})/dgu,
  // A short `key` or `code` in a query is usually the key of an item.
  /[?&](?:key|code|signature)=([^\s&#"`]{20,})/dgiu,
  /\bpassword\s{1,8}E?'((?:[^']|''){1,1024})/dgiu,
  /PRIVATE KEY-----([^-]{16,})/dgu,
  // The command AUTH of Redis.
  /\nAUTH\r\n((?:\$\d{1,5}\r\n[^\r]*(?:\r\n)?){1,2})/dgiu,
];

/** `name=`, `name: `, `"name":` and `user[name]=`, also within a JSON string. `//auth:80` is a host. */
const fieldStart = /(?<![\w@-]|\/\/)([\w-]{2,80})(?:\\{0,3}["']|\]|%5D|%22)?[ \t]{0,8}(?:=>|[:=]|%3[AD])[ \t]{0,64}/giu;
/** `--name value` in a command. */
const flagValue = /(?<![\w-])--([\w-]{2,80}) +["']?((?<=")[^"\n]+|(?<=')[^'\n]+|[^\s"'-][^\s"']*)/dgu;
const multipartField = /\bname="([^"\r\n]{1,80})"(?:[^\r]{0,256}\r\n){1,4}?\r\n([^]*?)(?=\r\n--|$)/dgu;
const xmlElement = /<([\w:-]{2,80})(?: [^<>]{0,256})?>([^<]+)(?=<\/|$)/dgu;
/** The first group of each is a value without its quotes. A colour code may precede it, and a cut text may end in it. */
const quotedValues = [
  /\s*"((?:[^"\\]|\\[^])*)/duy,
  /(?:\p{Cc}\[\d+m)?'((?:[^'\\]|\\[^]|'')*)/duy,
  /\\+"([^]*?)(?:(?<!\\)\\"|$)/duy,
];

function matchAt(pattern: RegExp, text: string, start: number): Range | undefined {
  pattern.lastIndex = start;
  return pattern.exec(text)?.indices?.[1];
}

/** The end of the list or object that begins at `start`. */
function findClosingBracket(text: string, start: number): number {
  let depth = 0;
  for (const { 0: token, index } of text.slice(start).matchAll(/"(?:[^"\\]|\\[^])*"?|[[\]{}]/gu)) {
    if (token === '[' || token === '{') depth += 1;
    if (token === ']' || token === '}') depth -= 1;
    if (depth === 0) return start + index + 1;
  }
  return text.length;
}

/** How far a value without quotes goes. That depends on the character before its name, and on the separator. */
function chooseBarePattern(before: string, field: string): RegExp {
  if (/["']/u.test(field) || before === '{' || before === ',') return /([^,}\r\n`]*)/duy;

  const isHeader = field.includes(':') && (before === '\n' || /authorization|cookie/iu.test(field));
  return isHeader ? /([^\r\n`]*)/duy : /(\*\*\*|(?:\$\d{1,3}|\?)(?=[,);])|[^ \t\r\n&"`]*)/duy;
}

function findValue(text: string, { 0: field, index }: RegExpExecArray): Range {
  const start = index + field.length;
  if (text[start] === '[' || text[start] === '{') return [start, findClosingBracket(text, start)];

  const quoted = quotedValues.map((pattern) => matchAt(pattern, text, start)).find((range) => range !== undefined);
  return quoted ?? matchAt(chooseBarePattern(text[index - 1] ?? '\n', field), text, start)!;
}

function findSecretFields(text: string): Range[] {
  const found: Range[] = [];
  for (const match of text.matchAll(fieldStart)) {
    const name = match[1]!;
    if (match.index < (found.at(-1)?.[1] ?? 0) || !isSecretName(name)) continue;

    const range = findValue(text, match);
    const value = text.slice(...range);
    // sql.ts masks the parameters and literals of such an expression. A traceback quotes code.
    const isCode = text.startsWith(' = ', range[0] - 3) && /^(?:[:@][a-z]|[a-z_.]+[([])/iu.test(value);
    if (!isCode && !isHarmless(name, value)) found.push(range);
  }

  for (const match of [...text.matchAll(multipartField), ...text.matchAll(xmlElement)]) {
    if (isSecretName(match[1]!)) found.push(match.indices![2]!);
  }
  for (const { 1: name = '', 2: value = '', indices } of text.matchAll(flagValue)) {
    if (isSecretName(name) && !isHarmless(name, value)) found.push(indices![2]!);
  }
  return found;
}

/** Where a text has credentials. The ranges are in no order, and may overlap. */
export function findCredentials(text: string): Range[] {
  const byForm = forms.flatMap((form) => Array.from(text.matchAll(form), ({ indices }) => indices![1]!));
  return [...byForm, ...findSecretFields(text)];
}
