/** Resolves the sections of a scenario, such as `training`: which are in use, their defaults, and their seeds. */
import { SectionRefused } from '../authoring/protocols/define.ts';
import type { NetworkEnvironment } from '../faults/environment.ts';
import type { ValueMap } from '../kernel/codec.ts';
import { withoutKeptDate } from './consent-date.ts';
import { usualLatencyUs } from './machines/lines.ts';
import type { KeyPath, ReportProblem } from './problems.ts';
import type { Registry } from './registry.ts';
import type { ResolveContext } from './resolve-context.ts';
import { applyKeptValues, type KeptDefaults } from './stored/kept-defaults.ts';
import { decodeStrictly, keysOf } from './text/schema-problems.ts';
import { nodeAt, type SourceNode } from './text/source.ts';
import { isVaryingSeed, listSeedKeys, youngerKey } from './top-level-keys.ts';

export class SectionResolver {
  readonly #root: SourceNode;
  readonly #registry: Registry;
  readonly #report: ReportProblem;

  constructor(root: SourceNode, registry: Registry, report: ReportProblem) {
    this.#root = root;
    this.#registry = registry;
    this.#report = report;
  }

  readonly #isWritten = (path: KeyPath): boolean => nodeAt(this.#root, path) !== undefined;

  /** The sections of the roles in use; a section that no role reads is a problem. */
  collect(words: Record<string, unknown>, vocabulary: Registry): Record<string, ValueMap> {
    const sections: Record<string, ValueMap> = {};
    for (const key of this.#registry.sections.keys()) {
      const used = vocabulary.sections.get(key);
      const given = nodeAt(this.#root, [key]) !== undefined;
      if (used === undefined) {
        const message = 'has no effect: no node of this scenario has a role that reads this section';
        if (given) this.#report([key], message, this.#meantInstead(key, vocabulary));
      } else if (given) {
        sections[key] = words[key] as ValueMap;
      } else {
        const decoded = decodeStrictly(used.schema, {}, [key]);
        if (decoded.kind === 'decoded') sections[key] = decoded.value as ValueMap;
        else for (const { path, message, nearest } of decoded.problems) this.#report(path, message, nearest);
      }
      this.#addTopLevel(key, words, sections);
    }
    return sections;
  }

  /** Fills in the defaults that depend on the rest of the scenario, or those that a stored file has kept. */
  addDefaults(
    sections: Record<string, ValueMap>,
    network: NetworkEnvironment,
    { nodes, isDeployed }: Pick<ResolveContext, 'nodes'> & { readonly isDeployed: boolean },
    { edition, values = {} }: KeptDefaults,
  ): void {
    const line = { bandwidthBitsPerSecond: network.bandwidthBitsPerSecond, latencyUs: usualLatencyUs(network.latency) };
    const input = { isWritten: this.#isWritten, beside: sections, ...line, isDeployed, nodes };
    for (const [key, section] of Object.entries(sections)) {
      const definition = this.#registry.sections.get(key)!;
      try {
        if (edition !== undefined && definition.migration?.withDefaults !== undefined) {
          sections[key] = definition.migration.withDefaults(section, input, edition);
        } else if (values[key] === undefined) {
          sections[key] = definition.withDefaults?.(section, input) ?? section;
        } else {
          const applied = applyKeptValues(
            { definition, section, root: this.#root, input },
            withoutKeptDate(definition, values[key]),
          );
          if (applied.ok) sections[key] = applied.section;
          else this.#report([youngerKey('resolved', this.#registry), 'values', key], applied.reason);
        }
      } catch (error) {
        if (!(error instanceof SectionRefused)) throw error;
        this.#report([key, ...error.path], error.message);
      }
    }
  }

  /** Gives the keys under `vary` the seed of a run that varies them. The resolved scenario then states their values. */
  vary(sections: Record<string, ValueMap>, words: Readonly<Record<string, unknown>>, seed: number): void {
    const varyKey = youngerKey('vary', this.#registry);
    const paths = words[varyKey] as readonly string[] | undefined;
    if (paths === undefined) return;

    const known = listSeedKeys(sections, this.#registry);
    for (const [index, path] of paths.entries()) {
      const found = known.find((one) => one.path === path);
      if (found === undefined) {
        const names = known.map((one) => one.path).join(', ') || 'none';
        this.#report([varyKey, index], `"${path}" is no seed of a section; this scenario has ${names}`);
      } else if (isVaryingSeed(seed) && !this.#isWritten([found.section, found.key])) {
        sections[found.section] = { ...sections[found.section], [found.key]: seed };
      }
    }
  }

  /** The one section in use that takes all keys written under an unused one; with the key, if there is only one. */
  #meantInstead(unused: string, { sections }: Registry): string | undefined {
    const node = nodeAt(this.#root, [unused]);
    const keys = node?.kind === 'map' ? [...node.entries.keys()] : [];
    const [fitting, ...others] = [...sections.values()].filter(({ schema }) =>
      keys.every((key) => keysOf(schema.ast).includes(key)),
    );
    if (keys.length === 0 || fitting === undefined || others.length > 0) return undefined;
    return keys.length === 1 ? `${fitting.key}.${keys[0]}` : fitting.key;
  }

  /**
   * Puts into a section what stands for it at the top of the file. A section of the user's with such a name goes first.
   */
  #addTopLevel(key: string, words: Record<string, unknown>, sections: Record<string, ValueMap>): void {
    for (const name of Object.keys(this.#registry.sections.get(key)!.topLevel ?? {})) {
      if (words[name] === undefined || this.#registry.sections.has(name)) continue;
      const section = sections[key];
      if (section === undefined) {
        this.#report([name], `belongs to the section ${key}, which no role of this scenario reads`);
      } else if (nodeAt(this.#root, [key, name]) !== undefined) {
        this.#report([name], `is set both here and under ${key}: keep one of them`);
      } else sections[key] = { ...section, [name]: words[name] as ValueMap };
    }
  }
}
