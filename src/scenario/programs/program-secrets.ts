/** The credentials that a scenario gives its programs, so that stories and pages can mask them. */
import type { Value } from '../../kernel/codec.ts';
import { isRecord } from '../../kernel/rich-values.ts';
import { findCredentials, isHarmless, isSecretName } from '../../programs/wire/credentials.ts';
import { Masker } from '../../programs/wire/masker.ts';
import type { ResolvedScenario } from '../resolved.ts';
import { parseSource, plainValue, type SourceNode } from '../text/source.ts';
import { roleWordsOf } from './program-roles.ts';

const isSecretSetting = (name: string): boolean =>
  isSecretName(name) || /(?<!IDEMPOTENCY|PUBLIC|PARTITION|CACHE)_KEY$|(?:^|_)(?:SECRET_|SALT$)/u.test(name);

function decodePercents(text: string): string {
  try {
    return decodeURIComponent(text);
  } catch {
    return text; // Its percent signs are no escapes.
  }
}

/** The credentials within a text. Of a URL's `user:password`, only the password is secret elsewhere. */
function listSecretsIn(text: string): string[] {
  return findCredentials(text).flatMap(([start, end]) => {
    const found = text.slice(start, end);
    if (text[end] !== '@') return found;

    const password = found.replace(/^[^:]*:?/u, '');
    return [password, decodePercents(password)];
  });
}

/** `name` is the key of the value or, in a list of arguments, the flag before it. */
function listSecrets(value: unknown, name = ''): string[] {
  if (Array.isArray(value)) {
    const flagBefore = (index: number): string => /^--[\w-]+$/u.exec(String(value[index - 1]))?.[0] ?? '';
    return value.flatMap((item, index) => listSecrets(item, flagBefore(index)));
  }
  if (typeof value === 'object' && value !== null) {
    return Object.entries(value).flatMap(([key, part]) => listSecrets(part, key));
  }

  const text = String(value);
  const isSecret = isSecretSetting(name) && !isHarmless(name, text);
  return [...(isSecret ? [text, ...text.split('\n')] : []), ...listSecretsIn(text)];
}

/**
 * `names` are those of the scenario and its roles. A password that is part of one, such as `postgres`, is not sought in
 * other text, where it would mask the ids of nodes and the command to replay. Nor is the word `password`.
 */
function makeMasker(settings: unknown, names: readonly string[]): Masker {
  const isName = (secret: string): boolean => secret === 'password' || names.some((name) => name.includes(secret));
  return new Masker(listSecrets(settings).filter((secret) => !isName(secret)));
}

/** The masker for the programs of a scenario. */
export function maskerOfScenario({ name, roles, nodes, calls }: ResolvedScenario): Masker {
  return makeMasker([roleWordsOf(roles), calls], [name, ...Object.keys(nodes)]);
}

/** The same for a scenario as it is written; undefined if it names no program. */
export function maskerOfSource(root: SourceNode): Masker | undefined {
  const scenario = plainValue(root) as Value;
  if (!isRecord(scenario)) return undefined;

  const { name, roles, nodes, operate } = scenario;
  if (!isRecord(roles) || !Object.values(roles).some(isRecord)) return undefined;
  return makeMasker([roles, operate], [String(name), ...Object.keys(nodes ?? {})]);
}

/** The same for the text of a scenario. */
export function maskerOfText(scenarioText: string): Masker | undefined {
  const parsed = scenarioText.includes('program') ? parseSource(scenarioText, 'scenario') : undefined;
  return parsed?.kind === 'parsed' ? maskerOfSource(parsed.root) : undefined;
}
