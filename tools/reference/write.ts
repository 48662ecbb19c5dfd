/** `npm run reference`: rewrites the files that are generated from the scenario schema and from tables. */
import { writeFileSync } from 'node:fs';
import { systems } from '../../src/actors/systems.ts';
import { scenarioJsonSchemaText } from '../../src/scenario/json-schema.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { combinationsPage } from './combinations-page.ts';
import { scenarioReference } from './scenario-reference.ts';
import { readThreats, threatsPage } from './threat-table.ts';

const registry = createRegistry(systems);
writeFileSync(new URL('../../scenario.schema.json', import.meta.url), scenarioJsonSchemaText(registry));
writeFileSync(new URL('../../docs/reference/scenarios.md', import.meta.url), scenarioReference(registry));
writeFileSync(new URL('../../docs/reference/threats.md', import.meta.url), threatsPage(readThreats()));
writeFileSync(new URL('../../docs/reference/combinations.md', import.meta.url), combinationsPage());
