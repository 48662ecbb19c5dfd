/** The environment variables of Hugging Face, with the meaning that huggingface_hub gives them (constants.py). */
import { existsSync, readFileSync } from 'node:fs';
import { join } from 'node:path';
import { decodeText } from '../../../kernel/text/text-encoding.ts';
import { LanguageModelRefused, refuse } from '../../../ml/language/refused.ts';
import { orRefuseAs } from '../../../platform/system-words.ts';

export type Environment = Readonly<Record<string, string | undefined>>;

const timeoutSecondsMax = 1_800;

const isTrue = (value = ''): boolean => /^(?:1|true|yes|on)$/iu.test(value);
const homeOf = (environment: Environment): string | undefined => environment['HOME'] || environment['USERPROFILE'];

/** Joins a name to a folder; undefined if the folder is unset or empty. */
export const below = (folder: string | undefined, name: string): string | undefined =>
  folder ? join(folder, name) : undefined;

/** Expands `~` and `$NAME`, which no shell has done for a value from a unit or an env file. */
export function pathIn(environment: Environment, variable: string): string | undefined {
  return (
    environment[variable]
      ?.replace(/^~(?=$|[/\\])/u, (tilde) => homeOf(environment) ?? tilde)
      .replaceAll(/\$\w+|\$\{\w+\}/gu, (written) => environment[written.replaceAll(/\W/gu, '')] ?? written) || undefined
  );
}

export function huggingFaceHome(environment: Environment): string | undefined {
  const userCache = pathIn(environment, 'XDG_CACHE_HOME') ?? below(homeOf(environment), '.cache');
  return pathIn(environment, 'HF_HOME') ?? below(userCache, 'huggingface');
}

/** The name of the variable that forbids downloads, if one does. */
export function offlineVariable(environment: Environment): string | undefined {
  const variable = environment['HF_HUB_OFFLINE'] ? 'HF_HUB_OFFLINE' : 'TRANSFORMERS_OFFLINE';
  return isTrue(environment[variable]) ? variable : undefined;
}

/** The base URL of the hub, without a trailing slash. `HF_ENDPOINT` replaces the default. */
export function endpointOf(environment: Environment): string {
  const url = URL.parse(environment['HF_ENDPOINT'] || 'https://huggingface.co');
  if (url?.protocol !== 'http:' && url?.protocol !== 'https:') refuse('HF_ENDPOINT is not an HTTP or HTTPS URL');
  if (url.username + url.password !== '') refuse('HF_ENDPOINT may not hold a user name or a password: set HF_TOKEN');
  return `${url.origin}${url.pathname.replace(/\/+$/u, '')}`;
}

/** Reads a variable that holds seconds; undefined unless it is a positive number. */
export function timeoutMsIn(environment: Environment, variable: string): number | undefined {
  const seconds = Number(environment[variable]);
  return seconds > 0 ? Math.ceil(Math.min(seconds, timeoutSecondsMax) * 1_000) : undefined;
}

function bearer(text: string | undefined, source: string): string | undefined {
  const token = text?.trim() ?? '';
  // `fetch` would quote such a token in its error.
  if (!/^[!-~]*$/u.test(token)) refuse(`${source} holds a character that no token has`);
  return token === '' ? undefined : `Bearer ${token}`;
}

/** The header Authorization for the token in a variable. */
export function givenAuthorization(environment: Environment): string | undefined {
  const variable = environment['HF_TOKEN'] ? 'HF_TOKEN' : 'HUGGING_FACE_HUB_TOKEN';
  return bearer(environment[variable], variable);
}

/** The header Authorization for the token that `hf auth login` has stored. */
export function storedAuthorization(environment: Environment): string | undefined {
  const path = pathIn(environment, 'HF_TOKEN_PATH') ?? below(huggingFaceHome(environment), 'token');
  if (isTrue(environment['HF_HUB_DISABLE_IMPLICIT_TOKEN']) || path === undefined || !existsSync(path)) return undefined;
  return bearer(
    orRefuseAs(LanguageModelRefused, 'read', path, () => decodeText(readFileSync(path)).text),
    path,
  );
}
