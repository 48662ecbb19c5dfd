/** The files that `npm run reference` makes from the schema, the verbs and tables. */
import { systems } from '../../src/actors/systems.ts';
import { scenarioJsonSchemaText } from '../../src/scenario/json-schema.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { cliReference } from './cli-reference.ts';
import { combinationsPage } from './combinations-page.ts';
import { detailsPage } from './details-page.ts';
import { editionsPage } from './editions-page.ts';
import { invitationsPage } from './invitations-page.ts';
import { metricsPage } from './metrics-page.ts';
import { refusalsPage } from './refusals-page.ts';
import { scenarioPages } from './scenario-reference.ts';
import { readThreats, threatsPage } from './threat-table.ts';

/** Texts by their paths from the root. */
export function generatedPages(): Map<string, string> {
  return new Map([
    ['scenario.schema.json', scenarioJsonSchemaText(createRegistry(systems))],
    ['docs/reference/cli.md', cliReference()],
    ['docs/reference/combinations.md', combinationsPage()],
    ['docs/reference/details.md', detailsPage()],
    ['docs/reference/editions.md', editionsPage()],
    ['docs/reference/invitations.md', invitationsPage()],
    ['docs/reference/metrics.md', metricsPage()],
    ['docs/reference/refusals.md', refusalsPage()],
    ['docs/reference/threats.md', threatsPage(readThreats())],
    ...scenarioPages(systems),
  ]);
}
