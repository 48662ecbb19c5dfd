/** The files that `npm run reference` makes or renews, from the schema, the verbs, tables and the source. */
import { globSync } from 'node:fs';
import { sep } from 'node:path';
import { fileURLToPath } from 'node:url';
import { systems } from '../../src/actors/systems.ts';
import { scenarioJsonSchemaText } from '../../src/scenario/json-schema.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { cliReference } from './cli-reference.ts';
import { combinationsPage } from './combinations-page.ts';
import { invitationsPage } from './invitations-page.ts';
import { metricsPage } from './metrics-page.ts';
import { renewQuotations } from './quotations.ts';
import { refusalsPage } from './refusals-page.ts';
import { scenarioPages } from './scenario-reference.ts';
import { readThreats, threatsPage } from './threat-table.ts';
import { readText } from './written-text.ts';

/** The reference pages that quote the source, as pairs of path and text. */
function readQuotingPages(): [string, string][] {
  return globSync('docs/reference/**/*.md', { cwd: fileURLToPath(new URL('../..', import.meta.url)) })
    .toSorted()
    .map((path): [string, string] => [path.replaceAll(sep, '/'), readText(path)])
    .filter(([, text]) => text.includes('<!-- Quotes '));
}

/** Texts by their paths from the root. */
export function generatedPages(): Map<string, string> {
  const pages = new Map([
    ...readQuotingPages(),
    ['scenario.schema.json', scenarioJsonSchemaText(createRegistry(systems))],
    ['docs/reference/cli.md', cliReference()],
    ['docs/reference/combinations.md', combinationsPage()],
    ['docs/reference/invitations.md', invitationsPage()],
    ['docs/reference/metrics.md', metricsPage()],
    ['docs/reference/refusals.md', refusalsPage()],
    ['docs/reference/threats.md', threatsPage(readThreats())],
    ...scenarioPages(systems),
  ]);
  return new Map(Array.from(pages, ([path, text]) => [path, renewQuotations(text)]));
}
