/** Finds and reads the file in which the owner of a site writes its policy. */
import { existsSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { ValueMap } from '../kernel/codec.ts';
import { readText } from './load.ts';
import type { Problem } from './problems.ts';
import { decodeSource } from './text/decode-source.ts';
import { parseSource } from './text/source.ts';
import type { LooseSchema } from './words.ts';

const fileNames = ['policy.yaml', 'policy.yml'];

/** The policy in the site's folder, or else the one beside the site. */
export function findPolicyFile(site: string): string | undefined {
  const paths = [site, dirname(site)].flatMap((folder) => fileNames.map((name) => join(folder, name)));
  return paths.find((path) => existsSync(path));
}

export type PolicyRead =
  | { readonly kind: 'read'; readonly policy: ValueMap }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

export async function readPolicyFile(file: string, schema: LooseSchema): Promise<PolicyRead> {
  const read = await readText(file, 'policy');
  if (read.kind === 'refused') return read;
  const isBlank = read.text.split('\n').every((line) => /^\s*(?:#|$)/u.test(line));
  const parsed = parseSource(isBlank ? '{}' : read.text, file);
  if (parsed.kind === 'broken') return { kind: 'refused', problems: [parsed.problem] };
  const decoded = decodeSource(schema, parsed.root);
  return decoded.kind === 'refused' ? decoded : { kind: 'read', policy: decoded.value as ValueMap };
}
