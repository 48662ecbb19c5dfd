/** Recognises a site's policy that was saved under a wrong name, and would therefore be ignored. */
import { readdirSync, readFileSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { limits } from '../kernel/limits.ts';
import { editDistance } from '../kernel/text/misspelt.ts';
import { decodeText } from '../kernel/text/text-encoding.ts';

/** The right name, but for letter case, spaces and the ending that an editor adds. */
const otherSpelling = /^\s*policy\.ya?ml(?:\.(?:txt|rtf|ya?ml))?[\s.]*$/iu;
/** Such as `policy.yaml.bak`, which is harmless beside the policy itself. */
const withSuffix = /^policy\.ya?ml/iu;
const nonPolicyEnding = /\.(?:example|sample|template|md|py|[jt]s)\b/iu;
/** What surrounds the word in `.policy.yaml`, `site-policy.json`, `policy (1).yaml` and `policy - Copy.txt`. */
const aroundStem = /^[\s._]*(?:site[-_. ]?)?|(?:[-_, ]?ya?ml|[-_ ]*copy|\s*\(\d+\)| \d+)?(?:\..*)?$/giu;

function resemblesPolicyName(name: string): boolean {
  const stem = name.replaceAll(aroundStem, '').toLowerCase();
  return stem === 'policies' || editDistance(stem, 'policy') <= 2;
}

/** Whether the first key of a file in YAML, JSON or TOML is one of `keys`. Throws the errors of the file system. */
function beginsWithKey(path: string, keys: readonly string[]): boolean {
  const stats = statSync(path);
  if (!stats.isFile() || stats.size > limits.scenarioBytesMax) return false;
  const { text } = decodeText(readFileSync(path));
  const firstKey = /^[\s{"'-]*(\w+)["' ]*[:=]/u.exec(text.replaceAll(/#.*/gu, ''))?.[1];
  return firstKey !== undefined && keys.includes(firstKey);
}

/** A name such as `policies.yaml` or `policy.json` may be that of other data, so the content decides. */
function isMeantAsPolicy(folder: string, name: string, keys: readonly string[]): boolean {
  if (nonPolicyEnding.test(name)) return false;
  if (otherSpelling.test(name) || withSuffix.test(name)) return true;
  if (!resemblesPolicyName(name)) return false;
  try {
    return beginsWithKey(join(folder, name), keys);
  } catch {
    return /\.ya?ml$/iu.test(name);
  }
}

/** A site's parent may be a folder that can be entered but not listed, such as /home. */
function listNames(folder: string): string[] {
  try {
    return readdirSync(folder).sort();
  } catch {
    return [];
  }
}

/** In a folder without a policy, the name of a file that is meant as one. `keys` are those of a policy. */
export function findMisnamedPolicy(folder: string, keys: readonly string[]): string | undefined {
  return listNames(folder).find((name) => isMeantAsPolicy(folder, name, keys));
}

/** The names in a folder that are spellings of policy.yaml. Of several, only one would be read. */
export function listPolicySpellings(folder: string): string[] {
  return listNames(folder).filter((name) => otherSpelling.test(name));
}
