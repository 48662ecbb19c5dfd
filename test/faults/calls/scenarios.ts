/** Scenarios of three stores. */
import { runScenario, type ScenarioRun } from 'orrery/testing';
import type { RoleDefinition } from '../../../src/authoring/actors/define.ts';
import { store } from './store.ts';

export const run = (words: object, role: RoleDefinition = store, folder = '.'): Promise<ScenarioRun> =>
  runScenario({ name: 'calls', nodes: { store: 3 }, ...words }, { roles: [role], folder });

export const put = { name: 'put', input: { key: 'a', value: 'x' } };
export const get = { name: 'get', input: { key: 'a' } };

/** The reason of each call that has one, and else its result. */
export const endsOf = ({ calls }: ScenarioRun): unknown[] => calls.map(({ reason, result }) => reason ?? result);
