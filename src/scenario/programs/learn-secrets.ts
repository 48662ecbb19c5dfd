/**
 * Finds the credentials in a run's inputs, such as its scenario, `--set` and environment variables, and registers them
 * with platform/masking.ts, which hides them in output.
 */
import { existsSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { parseEnv } from 'node:util';
import type { Value } from '../../kernel/codec.ts';
import { addMaskedOverride, addMasker } from '../../platform/masking.ts';
import { programEnvironment } from '../../platform/subprocesses/program-environment.ts';
import type { FoundBundle } from '../../programs/bundle/cache.ts';
import { fillVariables } from '../../programs/placeholders.ts';
import { isImage } from '../../programs/program.ts';
import { findCredentials } from '../../programs/wire/credentials.ts';
import { isDistinct } from '../../programs/wire/masker.ts';
import { listSecrets, makeMasker, maskerOfWords, maskOverride } from './program-secrets.ts';

/** A longer file is taken for code or data, and not for settings. */
const settingsLengthMax = 16_384;
/** This many credentials are taken from the files of one program, which may have a table of test users. */
const fileSecretsMax = 64;

/** Learns from a scenario, as it is written or resolved. */
export function learnFromScenario(scenario: unknown): void {
  const masker = maskerOfWords(scenario as Value);
  if (masker !== undefined) addMasker(masker);
}

/** Learns from plain data, such as the config that a project reports. */
export function learnFromSettings(settings: unknown): void {
  addMasker(makeMasker(listSecrets(settings)));
}

/** Learns from the values of `--set`, which need not be valid. */
export function learnFromOverrides(overrides: readonly string[]): void {
  for (const override of overrides) {
    const { masked, secrets } = maskOverride(override);
    if (secrets.length === 0) continue;

    addMaskedOverride(override, masked);
    addMasker(makeMasker(secrets.filter(isDistinct)));
  }
}

/** A key in base64 may begin with a slash too, but not with the name of a folder. */
function isPath(text: string): boolean {
  const top = /^\/+[^/]*/u.exec(text)?.[0];
  return /^(?:~\/|\w:\\|\/[a-z]{3,}\/)/u.test(text) || (top !== undefined && existsSync(top));
}

/** Variables such as PWD and SSH_KEY hold paths. */
function listSecretVariables(variables: NodeJS.Dict<string>): string[] {
  return listSecrets(variables).filter((secret) => !isPath(secret));
}

function readEnvironmentFile(path: string): NodeJS.Dict<string> {
  try {
    return statSync(path).isFile() ? parseEnv(readFileSync(path, 'utf8')) : {};
  } catch {
    return {}; // The user's program cannot read it either.
  }
}

/** Learns from the variables that a trainer or project inherits, and from the `.env` files in its folders. */
export function learnFromEnvironment(folders: readonly string[]): void {
  const environmentFiles = folders.map((folder) => readEnvironmentFile(join(folder, '.env')));
  const secrets = [programEnvironment(process.env), ...environmentFiles].flatMap(listSecretVariables);
  addMasker(makeMasker(secrets));
}

/** In code, only a literal with a digit counts: `password: body.password` and `credentials: 'same-origin'` do not. */
function listSecretLiterals(text: string, { isCode }: { readonly isCode: boolean }): string[] {
  return findCredentials(text).flatMap(([start, end]) => {
    const isInUrl = text[end] === '@';
    const found = text.slice(start, end).replace(isInUrl ? /^[^:]*:/u : '', '');
    const isLiteral = !isCode || ((isInUrl || /["']/u.test(text[start - 1] ?? '')) && /\d/u.test(found));
    return isLiteral && isDistinct(found) && !/[\s{]/u.test(found) ? found : [];
  });
}

function listSecretsOfFile([path, text]: readonly [string, string]): string[] {
  if (/\.[cm]?[jt]sx?$/u.test(path)) return listSecretLiterals(text, { isCode: true });
  if (/\.env(?:\.[^/]*)?$/u.test(path)) return listSecretVariables(parseEnv(text));
  return /\.(?:json|ya?ml|toml|ini|conf)$/u.test(path)
    ? listSecretLiterals(text, { isCode: path.endsWith('package.json') })
    : [];
}

/** The credentials in a program's start script and its own small files. */
export function listSecretsOfBundle({ bundle, texts }: Omit<FoundBundle, 'digest'>): string[] {
  const isSmall = ([, text]: readonly [string, string]): boolean => text.length <= settingsLengthMax;
  const files = Object.entries(bundle.files ?? {})
    .filter(isSmall)
    .map(([path, base64]) => [path, Buffer.from(base64, 'base64').toString()] as const);
  // In a script, each file begins with a comment that names it. JSON has become code.
  const sections = bundle.code.split('\n// ').filter((section) => section.slice(0, section.indexOf('\n')) in texts);
  const modules = sections.map((section) => ['script.js', section] as const);

  const fileSecrets = new Set([...files, ...modules.filter(isSmall)].flatMap(listSecretsOfFile));
  const startSecrets = isImage(bundle)
    ? [bundle.start, ...(bundle.steps ?? [])].flatMap((one) => listSecrets(one))
    : [];
  // In `${NAME:-default}`, the default is the secret.
  return [
    ...startSecrets.map((secret) => fillVariables(secret, {})).filter(Boolean),
    ...[...fileSecrets].slice(0, fileSecretsMax),
  ];
}

/** Learns these credentials of a program. */
export function learnFromProgram(code: FoundBundle): void {
  addMasker(makeMasker(listSecretsOfBundle(code)));
}
