/**
 * The `siteRules` of a stored run whose scenario names none.
 *
 * Orrery 0.1 and 0.2.0 wrote the same scenario.resolved.yaml, but read sites differently. Only the verdict beside that
 * file tells them apart. Later runs name their rules, unless these are `protected`.
 */
import { readFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import type { SiteRules } from '../authoring/protocols/sections/sites.ts';
import { unnamedVersion } from '../kernel/verdicts/unnamed-version.ts';
import { youngerKey, type Registry } from './registry.ts';
import type { Change } from './text/overrides.ts';
import { nodeAt, type SourceNode } from './text/source.ts';

/**
 * Infers a stored run's site rules from the version in its verdict. Returns undefined if there is no readable verdict.
 */
function readStoredSiteRules(scenarioFile: string): SiteRules | undefined {
  try {
    const text = readFileSync(join(dirname(scenarioFile), 'verdict.json'), 'utf8');
    const { orrery = unnamedVersion } = JSON.parse(text) as { readonly orrery?: string };
    return orrery.startsWith('0.1.') ? 'strict' : 'protected';
  } catch {
    return undefined;
  }
}

/** The key to add to the scenario of a stored run; undefined if it has that key, or its rules are unknown. */
export function inferSiteRules(file: string, root: SourceNode, registry: Registry): Change | undefined {
  const path = [youngerKey('siteRules', registry)];
  const value = nodeAt(root, path) === undefined ? readStoredSiteRules(file) : undefined;
  return value && { path, value: { kind: 'scalar', at: { file }, value } };
}
