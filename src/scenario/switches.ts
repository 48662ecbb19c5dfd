/** Environment variables that turn on a key of a section, as `--set KEY=true` would. Sections declare them. */
import { printableJson } from '../kernel/text/plain-words.ts';
import type { Problem } from './problems.ts';
import type { Registry } from './registry.ts';
import { nodeAt, type SourceNode } from './text/source.ts';

export type Variables = Readonly<Record<string, string | undefined>>;

export interface Switched {
  /** The keys that become true, each with its variable. */
  readonly keys: readonly { readonly path: string; readonly variable: string }[];
  readonly problems: readonly Problem[];
}

/** A variable counts only for a scenario that has the map in which its key would stand. */
export function switchedIn(root: SourceNode, { sections }: Pick<Registry, 'sections'>, variables: Variables): Switched {
  const keys: Switched['keys'][number][] = [];
  const problems: Problem[] = [];
  for (const [section, { switches = {} }] of sections) {
    for (const [variable, steps] of Object.entries(switches)) {
      const [value = '', path] = [variables[variable], [section, ...steps].join('.')];
      if (value === '' || value === '0' || nodeAt(root, [section, ...steps.slice(0, -1)])?.kind !== 'map') continue;
      const message = `is ${printableJson(value.slice(0, 40))}: write 1 to set ${path}, or 0 to leave the scenario as it is`;
      if (value === '1') keys.push({ path, variable });
      else problems.push({ at: { file: variable }, path: '', message });
    }
  }
  return { keys, problems };
}

/** Writes the switched keys as values of `--set`, so that a pasted command needs no environment variable. */
export const overridesOf = (switched: readonly string[]): string[] => switched.map((path) => `${path}=true`);
