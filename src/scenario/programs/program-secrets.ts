/** The credentials that a scenario gives its programs, roles, trainer or project, so that they can be masked. */
import type { Value } from '../../kernel/codec.ts';
import { decodePercents } from '../../kernel/text/text-encoding.ts';
import { isRecord } from '../../kernel/values/rich-values.ts';
import { listKnownSecrets, mayHoldCredentials } from '../../platform/masking.ts';
import { findCredentials, isHarmless, isSecretName } from '../../programs/wire/credentials.ts';
import { isDistinct, mask, Masker } from '../../programs/wire/masker.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { parseSource, plainValue, type SourceNode } from '../text/source.ts';
import { isProgramPath, programAt, roleWordsOf } from './program-roles.ts';

/** Keys of a scenario that give no settings. In their sentences and scripts, `token:` and `pass:` mean something else. */
const skippedKeys = new Set(['expect', 'faults']);
const proseKeys = new Set(['about', 'description']);
const usualWords = new Set(['password', 'postgres']);

/** A part of a name such as `top5_accuracy` or `createdAt`. */
const namePart = /^(?:[A-Z]{0,15}|[A-Za-z][a-z]{0,14}(?:[A-Z][a-z]{1,14}){0,2})\d{0,2}$/u;

function looksLikeToken(value: string): boolean {
  return /^[sr]k[_-]|secret/iu.test(value) || !value.split(/[ _.,:/-]/u).every((part) => namePart.test(part));
}

function isSecretSetting(name: string, value: string): boolean {
  if (isHarmless(name, value)) return false;
  if (isSecretName(name) || /(?:^|_)(?:SECRET_|SALT$)/u.test(name)) return true;
  if (/(?:idempotency|public|partition|cache)[_-]?key$/iu.test(name)) return false;
  // `wandb-key` holds a credential, and `label-key` the name of a column.
  if (name.endsWith('_KEY')) return looksLikeToken(value);
  return /\w(?:[_-]k|K)ey$/u.test(name) && /^(?=.*\d)\S{16,}$/u.test(value);
}

/** The credentials within a text. Of a URL's `user:password`, only the password is secret elsewhere. */
function listSecretsIn(text: string): string[] {
  return findCredentials(text).flatMap(([start, end]) => {
    const found = text.slice(start, end);
    if (text[end] !== '@') return found;

    // A long user without a password is a token.
    const password = /^[^:]{16,}(?=:?$)/u.exec(found)?.[0] ?? found.replace(/^[^:]*:?/u, '');
    return password === '' ? [] : [password, decodePercents(password)];
  });
}

/** In the `about` that `shrink` writes, the quoted name before the colon is that of a property, and not of a field. */
const shrunkPreface = /^(Written to reproduce [\w -]+ of ".*?"):/u;

/** In a sentence such as "the token: never lost", an ordinary word is no credential, unless it is part of a URL. */
function listSecretsInProse(text: string): string[] {
  const isOrdinaryWord = (found: string): boolean =>
    /^[\p{L}-]+\p{P}?$/u.test(found) && !looksLikeToken(found.replace(/\p{P}$/u, ''));
  return listSecretsIn(text.replace(shrunkPreface, '$1.')).filter(
    (found) => text.includes(`${found}@`) || (isDistinct(found) && !isOrdinaryWord(found)),
  );
}

/** A scenario's `about` as it may be shown. */
export function maskProse(text: string): string {
  const secrets = listSecretsInProse(text);
  return secrets.length === 0 ? text : makeMasker(secrets).maskText(text);
}

/** The credentials in plain data. `name` is the key of the value or, in a list of arguments, the flag before it. */
export function listSecrets(value: unknown, name = ''): string[] {
  if (Array.isArray(value)) {
    const nameAt = (index: number): string => /^--[\w-]+$/u.exec(String(value[index - 1]))?.[0] ?? name;
    return value.flatMap((item, index) => listSecrets(item, nameAt(index)));
  }
  if (typeof value === 'object' && value !== null) {
    // Beside a `request`, `keep: { token: token }` says where an answer has a credential.
    const isSkipped = (key: string): boolean =>
      skippedKeys.has(key) || ('request' in value && (key === 'keep' || key === 'share'));
    return Object.entries(value).flatMap(([key, part]) => (isSkipped(key) ? [] : listSecrets(part, key)));
  }

  const text = String(value);
  if (proseKeys.has(name)) return listSecretsInProse(text);
  if (!isSecretSetting(name, text)) return listSecretsIn(text);
  // A value may be printed line by line, or with its placeholders filled in. A cookie or a list has several secrets.
  const parts = text.split(/\{[\w.]+\}|(?:^|; )[\w.-]+=(?=[^=])|,/u).filter(isDistinct);
  return [text, ...text.split('\n'), ...parts, ...listSecretsIn(text)];
}

/**
 * `names` are those of the scenario and its roles. A password that is part of one, such as `postgres`, is not sought in
 * other text, where it would mask the ids of nodes and the command to replay. Nor is the word `password`.
 */
export function makeMasker(secrets: readonly string[], names: readonly string[] = []): Masker {
  const isName = (secret: string): boolean => usualWords.has(secret) || names.some((name) => name.includes(secret));
  return new Masker([...listKnownSecrets(), ...secrets].filter((secret) => !isName(secret)));
}

/** The credentials in a value of `--set`, such as `env.API_TOKEN=abc`, and the override as it may be shown. */
export function maskOverride(override: string): { readonly masked: string; readonly secrets: readonly string[] } {
  const [, start = '', path = '', text = ''] = /^(([^=: ]*) *[=: ])(.*)$/su.exec(override) ?? [];
  const parsed = parseSource(text, '--set');
  const value = parsed.kind === 'parsed' ? plainValue(parsed.root) : text;
  const secrets = listSecrets(value, path.split('.').at(-1));
  if (secrets.length === 0) return { masked: override, secrets };

  const masked = makeMasker(secrets).maskText(text);
  return { masked: start + (masked === text || secrets.includes(String(value)) ? mask : masked), secrets };
}

/** The masker for a resolved scenario. */
export function maskerOfScenario({ name, roles, nodes, calls, sections }: ResolvedScenario): Masker {
  return makeMasker(listSecrets([roleWordsOf(roles), calls, sections]), [name, ...Object.keys(nodes)]);
}

/**
 * The same for the keys and values of a scenario, with `further` secrets of its run; undefined if it has neither
 * programs nor credentials.
 */
export function maskerOfWords(scenario: Value, further: readonly string[] = []): Masker | undefined {
  if (!isRecord(scenario)) return undefined;

  const { name, roles: written, nodes, ...rest } = scenario;
  const roles = Object.values(isRecord(written) ? written : {});
  const programs = roles.map((role) => (typeof role === 'string' && isProgramPath(role) ? programAt(role) : role));
  const secrets = [...listSecrets([programs, rest]), ...further];
  if (secrets.length === 0 && programs.every((role) => typeof role !== 'object')) return undefined;
  return makeMasker(secrets, [String(name), ...Object.keys(nodes ?? {})]);
}

/** Like `maskerOfWords`, for a parsed scenario file. */
export const maskerOfSource = (root: SourceNode): Masker | undefined => maskerOfWords(plainValue(root) as Value);

/** Like `maskerOfWords`, for the text of a scenario. */
export function maskerOfText(scenarioText: string, further: readonly string[] = []): Masker | undefined {
  if (further.length === 0 && !mayHoldCredentials(scenarioText)) return undefined;
  const parsed = parseSource(scenarioText, 'scenario');
  return parsed.kind === 'parsed' ? maskerOfWords(plainValue(parsed.root) as Value, further) : undefined;
}
