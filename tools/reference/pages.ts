/** The files that `npm run reference` makes from the schema, the verbs and tables. */
import { systems } from '../../src/actors/systems.ts';
import { scenarioJsonSchemaText } from '../../src/scenario/json-schema.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { cliReference } from './cli-reference.ts';
import { combinationsPage } from './combinations-page.ts';
import { metricsPage } from './metrics-page.ts';
import { scenarioPages } from './scenario-reference.ts';
import { readThreats, threatsPage } from './threat-table.ts';

/** Texts by their paths from the root. */
export function generatedPages(): Map<string, string> {
  return new Map([
    ['scenario.schema.json', scenarioJsonSchemaText(createRegistry(systems))],
    ['docs/reference/cli.md', cliReference()],
    ['docs/reference/combinations.md', combinationsPage()],
    ['docs/reference/metrics.md', metricsPage()],
    ['docs/reference/threats.md', threatsPage(readThreats())],
    ...scenarioPages(systems),
  ]);
}
