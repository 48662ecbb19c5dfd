/**
 * A resolved scenario as a file again: scenario.resolved.yaml.
 *
 * Every default is written out and every selection by its node ids, so that the file resolves to
 * the same ResolvedScenario even if later versions have other defaults, and can be read and cut
 * down by people. The encoding is that of the file's own schema, backwards.
 */
import * as Result from 'effect/Result';
import * as Parser from 'effect/SchemaParser';
import type { BasicEffect } from '../faults/define.ts';
import type { Fault } from '../faults/faults.ts';
import { waitsForWrite } from '../faults/kinds/kill.ts';
import { faultKindOf } from '../faults/registry.ts';
import { assert } from '../kernel/assert.ts';
import { makeNodeId, type NodeId } from '../kernel/ids.ts';
import { callWordsOf } from './calls/call-words.ts';
import { findDatedSection } from './consent-date.ts';
import { environmentWordsOf } from './environment.ts';
import { shortFault } from './faults/short-words.ts';
import { triggerWordsOf } from './faults/triggers.ts';
import { wrapWordsOf } from './faults/wrap.ts';
import { placingWordsOf } from './machines/carry.ts';
import { devicesWordsOf } from './machines/devices.ts';
import { lineWordsOf } from './machines/lines.ts';
import { radioWordsOf } from './machines/radio.ts';
import { roleWordsOf } from './programs/program-roles.ts';
import { expectationWordsOf } from './properties/expectations.ts';
import type { Registry } from './registry.ts';
import { resolvedFormat, resolvedMark } from './resolved-mark.ts';
import type { ResolvedScenario } from './resolved.ts';
import { lastEdition } from './stored/edition.ts';
import { yamlText } from './text/yaml-text.ts';
import { dataFolderKey, editionKeys, youngerKey } from './top-level-keys.ts';
import { scenarioSchema } from './words.ts';

const heading = `${resolvedMark(resolvedFormat)}\n# Every value of one run: \`orrery run\` on this file is the same run again.\n`;

/**
 * Faults of larger networks say `all`, `rest` and ranges where these are exact: 40,000 ids are more than a scenario
 * file may hold.
 */
const listedNodesMax = 1_000;

const nodesOf = ({ nodes }: ResolvedScenario): NodeId[] =>
  Object.entries(nodes).flatMap(([role, indices]) => indices.map((index) => makeNodeId(role, index)));

/** The text of a resolved scenario. The registry is the one that it was resolved with. */
export function toYaml(scenario: ResolvedScenario, registry: Registry): string {
  // A stored file without a mark counts as one of the first edition.
  const words: PlainMap = { [editionKeys(registry)[0]]: lastEdition, ...scenarioWordsOf(scenario, registry) };
  const nodes = nodesOf(scenario);
  if (nodes.length <= listedNodesMax) return heading + yamlText(words);
  const faults = (words['faults'] as readonly PlainMap[]).map((fault) => ({ ...fault, ...shortFault(fault, nodes) }));
  return heading + yamlText({ ...words, faults });
}

/** What a file says, as plain values. */
export type PlainMap = { readonly [key: string]: PlainValue };
export type PlainValue = null | boolean | number | string | readonly PlainValue[] | PlainMap;

/** The words of a resolved scenario, every default among them. */
export function scenarioWordsOf(scenario: ResolvedScenario, registry: Registry): PlainMap {
  const {
    warm,
    weather: { devices },
  } = scenario;
  const environment = environmentWordsOf(scenario.weather);
  const words = {
    name: scenario.name,
    about: scenario.about,
    seed: scenario.seed,
    salt: scenario.salt,
    ...(scenario.cryptography === undefined ? {} : { [youngerKey('cryptography', registry)]: scenario.cryptography }),
    ...(warm === undefined ? {} : { [youngerKey('warm', registry)]: { until: warm.untilUs, seed: warm.seed } }),
    world: scenario.world,
    nodes: Object.fromEntries(Object.entries(scenario.nodes).map(([role, indices]) => [role, nodeWordsOf(indices)])),
    roles: roleWordsOf(scenario.roles),
    ...scenario.sections,
    ...environment,
    network: { ...environment.network, ...lineWordsOf(scenario, registry) },
    ...(scenario.weather.radio && { [youngerKey('radio', registry)]: radioWordsOf(scenario.weather.radio) }),
    ...(devices && { [youngerKey('devices', registry)]: devicesWordsOf(devices, nodesOf(scenario)) }),
    ...placingWordsOf(scenario, registry),
    ...(scenario.invite && { [youngerKey('invite', registry)]: scenario.invite }),
    wrap: wrapWordsOf(scenario.wrap),
    ...(scenario.calls && callWordsOf(scenario.calls, registry)),
    faults: scenario.faults.map((fault) => faultWordsOf(fault, registry)),
    ...(scenario.buggify === undefined ? {} : { buggify: scenario.buggify }),
    reseed: scenario.reseed.map(({ atUs, salt }) => ({ at: atUs, salt })),
    ...(scenario.recording === undefined ? {} : { recording: scenario.recording }),
    ...(scenario.dataFolder === undefined ? {} : { [dataFolderKey(registry)]: scenario.dataFolder }),
    ...(scenario.programFolder === undefined
      ? {}
      : { [youngerKey('programFolder', registry)]: scenario.programFolder }),
    ...(scenario.linearizable && { [youngerKey('linearizable', registry)]: scenario.linearizable }),
    ...(scenario.properties && { [youngerKey('properties', registry)]: scenario.properties }),
    expect: scenario.expect.map(expectationWordsOf),
    limits: {
      virtualTime: scenario.virtualTimeMaxUs,
      events: scenario.eventsMax,
      stalledAfter: scenario.stallsWhenCertain ? 'certain' : scenario.stalledAfterUs,
      ...(scenario.taskTimeoutUs !== undefined && { taskTimeout: scenario.taskTimeoutUs }),
      ...(scenario.calls && { afterCalls: scenario.calls.endsAfterUs }),
    },
  };
  const encoded = Parser.encodeUnknownResult(scenarioSchema(registry), { onExcessProperty: 'error' })(words);
  assert(Result.isSuccess(encoded), 'a resolved scenario has no words');
  return withConsentDate(encoded.success as PlainMap, scenario, registry);
}

function withConsentDate(words: PlainMap, scenario: ResolvedScenario, registry: Registry): PlainMap {
  const [date, key] = [scenario.consentDate, findDatedSection(scenario, registry)];
  if (date === undefined || key === undefined) return words;
  const section = words[key] as PlainMap;
  return { ...words, [key]: { ...section, consent: { ...(section['consent'] as PlainMap | undefined), date } } };
}

function nodeWordsOf(indices: readonly number[]): number | readonly number[] {
  return indices.every((index, place) => index === place) ? indices.length : indices;
}

function faultWordsOf({ id, trigger, effect, drawn }: Fault, { progress }: Registry): object {
  const { forUs, restartAfterUs }: BasicEffect = effect;
  return {
    id,
    at: triggerWordsOf(trigger, progress),
    ...(forUs === undefined ? {} : { for: forUs }),
    [effect.kind]: faultKindOf(effect).write(effect),
    ...(restartAfterUs === undefined ? {} : { restart: restartAfterUs }),
    ...(waitsForWrite(effect) && { inWrite: effect.inWrite }),
    ...('changesRoster' in effect && { roster: true }),
    ...(drawn ? { drawn } : {}),
  };
}
