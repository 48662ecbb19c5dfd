/** Loads a scenario for the checker, and makes models of it. */
import * as Schema from 'effect/Schema';
import type { SystemDefinition } from '../../../authoring/actors/system.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { frameBytesToSign } from '../../../authoring/protocols/signed-frames.ts';
import { ActorSystem, modelOfSystem, nodesMax } from '../../../checker/actors/actor-model.ts';
import { FrameTable } from '../../../checker/actors/network.ts';
import { CheckRefused } from '../../../checker/actors/refused.ts';
import type { Simplifications } from '../../../checker/actors/run-rules.ts';
import type { CheckedNode, CheckedSystem } from '../../../checker/actors/system.ts';
import type { Model } from '../../../checker/model.ts';
import { runTask } from '../../../compute/inline-runner.ts';
import { SimulatedIdentities } from '../../../crypto/simulated-identities.ts';
import { hasOrdinaryCalls } from '../../../faults/calls/plan.ts';
import { taskAskedFor } from '../../../host/task-runner.ts';
import type { Value } from '../../../kernel/codec.ts';
import { toHex } from '../../../kernel/encoding/bytes.ts';
import type { NodeId } from '../../../kernel/ids.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { UserMistake } from '../../../kernel/user-code/user-calls.ts';
import { toPlain } from '../../../kernel/values/rich-values.ts';
import { ed25519Node } from '../../../platform/ed25519.ts';
import { gunzipData } from '../../../platform/gunzip.ts';
import { sha256Node } from '../../../platform/sha256.ts';
import { labelUserLogs } from '../../../platform/user-logs.ts';
import { chaosWords, type DecodedChaos } from '../../../scenario/chaos/words.ts';
import { readDataFiles } from '../../../scenario/data/data-files.ts';
import { dataFoldersOf } from '../../../scenario/data/data-folders.ts';
import { loadScenario, type Loaded } from '../../../scenario/load.ts';
import { prepare } from '../../../scenario/prepare.ts';
import { problemText } from '../../../scenario/problems.ts';
import { startSeedOf } from '../../../scenario/resolved.ts';
import { refuseForeignCode } from '../../../scenario/roles/foreign-code.ts';
import type { Variables } from '../../../scenario/switches.ts';
import type { CheckedFile } from '../check-summary.ts';
import type { LoadedModel, RefusedModel } from '../load-model.ts';
import {
  defaultBudgets,
  faultModelOf,
  idleBudget,
  readBudgets,
  type FaultModel,
  type ScenarioBudgets,
} from './bounds.ts';
import { ScenarioClients } from './clients.ts';
import { isUnobserved, noticingTime, propertiesOfScenario, type ScenarioProperties } from './properties.ts';

type LoadedScenario = Extract<Loaded, { kind: 'loaded' }>;

export interface ScenarioRequest extends CheckedFile {
  readonly systems: readonly SystemDefinition[];
  readonly variables: Variables;
}

export interface OpenScenario {
  readonly kind: 'opened';
  readonly request: ScenarioRequest;
  readonly loaded: LoadedScenario;
  readonly files: ReadonlyMap<string, Uint8Array>;
  readonly chaos: DecodedChaos | undefined;
  readonly faults: FaultModel;
  readonly properties: ScenarioProperties;
  /** The budgets of the command line. */
  readonly given: Partial<ScenarioBudgets>;
}

export async function openScenario(request: ScenarioRequest): Promise<OpenScenario | RefusedModel> {
  const { file, sets, budgets = [], systems, variables } = request;
  labelUserLogs();
  const loaded = await loadScenario({ file, overrides: sets, systems, variables, ...refuseForeignCode(file) });
  if (loaded.kind === 'refused') return { kind: 'refused', name: '-', messages: loaded.problems.map(problemText) };
  const { scenario, registry, words, place } = loaded;
  const refuse = (...messages: string[]): RefusedModel => ({ kind: 'refused', name: scenario.name, messages });
  const given = readBudgets(budgets);
  if (typeof given === 'string') return refuse(printable(given));
  const unfit = unfitness(loaded);
  if (scenario.invite !== undefined) {
    return refuse(printable(`${file} cannot be checked: the checker's nodes are fixed. Hunt it, or leave out invite`));
  }
  if (unfit !== undefined) return refuse(printable(`${file} cannot be checked: ${unfit}`));
  const data = await readDataFiles(scenario, registry, place, dataFoldersOf(variables));
  if (data.kind === 'refused') return refuse(...data.problems.map(problemText));
  try {
    const readChaos = Schema.decodeUnknownSync(chaosWords(Object.keys(scenario.nodes)));
    const chaos = words['chaos'] === undefined ? undefined : readChaos(words['chaos']);
    const faults = faultModelOf(scenario, chaos, castOf(loaded, data.files).nodes);
    const idle = idleBudget(given, faults, scenario);
    if (idle !== undefined) return refuse(idle);
    const properties = propertiesOfScenario(scenario, registry);
    const open: OpenScenario = { kind: 'opened', request, loaded, files: data.files, chaos, faults, properties, given };
    // A wrong property or workload shows here, before the search.
    const clients = systemOf(open, budgetsOf(open, 'search')).rules?.clients;
    clients?.movesOf(clients.memory.start());
    return open;
  } catch (error) {
    if (error instanceof SectionRefused) return refuse(problemText({ ...place(error.path), message: error.message }));
    if (error instanceof CheckRefused || error instanceof UserMistake) return refuse(printable(error.message));
    throw error;
  }
}

function unfitness({ scenario: { nodes, calls }, registry }: LoadedScenario): string | undefined {
  const program = Object.keys(nodes).find((role) => registry.roles.get(role)?.isProgram === true);
  if (program !== undefined) {
    const reason = 'whose states cannot be compared and whose random numbers cannot be enumerated';
    return `${program} is a program, ${reason}: use \`orrery hunt --search guided\``;
  }
  const count = Object.values(nodes).flat().length;
  if (count > nodesMax) return `it has ${count} nodes, and a check takes ${nodesMax}: give --set nodes.ROLE=3`;
  const hosted = Object.keys(nodes).find((role) => registry.roles.get(role)?.hostedOperations !== undefined);
  if (hasOrdinaryCalls(calls) && hosted !== undefined) {
    return `the operations of ${hosted} need a host: use \`orrery hunt\``;
  }
  const waiting = calls?.written.find(({ trigger }) => trigger.kind === 'record' && isUnobserved(trigger.record));
  return waiting && `the call ${waiting.id} waits for an observation that only a run makes: give it a time`;
}

/** The nodes as a run configures them, with its keys, and with tasks that are really computed. */
function castOf(
  { scenario, registry }: LoadedScenario,
  files: OpenScenario['files'],
): Required<Pick<CheckedSystem, 'nodes' | 'sign' | 'computes'>> {
  const identities = new SimulatedIdentities({ seed: startSeedOf(scenario), sha256: sha256Node, scheme: ed25519Node });
  const blobs = new BlobStore(sha256Node);
  const publicKeyOf = (node: NodeId): Uint8Array => identities.publicKeyOf(node);
  const { specifications } = prepare(
    scenario,
    registry,
    { files, gunzip: gunzipData, sha256: sha256Node, publicKeyOf },
    blobs,
  );
  const answersOf = (name: string) => (input: Value, node: NodeId) => {
    const answer = runTask(taskAskedFor(registry.tasks, node, name)!, toPlain(input), blobs);
    return ['result' in answer ? answer : { failed: answer.refused }];
  };
  return {
    nodes: specifications.map(({ id, role, config }): CheckedNode => ({ id, role, config })),
    sign: (statement) => toHex(identities.signerOf(statement.from).sign(frameBytesToSign(statement))),
    computes: Object.fromEntries([...registry.tasks.keys()].map((name) => [name, answersOf(name)])),
  };
}

/** The default budgets of a walk or of an exhaustive search, with the user's own in their place where given. */
export const budgetsOf = ({ faults, loaded, given }: OpenScenario, way: 'walk' | 'search'): ScenarioBudgets => ({
  ...defaultBudgets(faults, loaded.scenario, way === 'walk'),
  ...given,
});

export function systemOf(open: OpenScenario, budgets: ScenarioBudgets, hasClock: boolean = true): ActorSystem {
  const { loaded, files, faults, properties } = open;
  const { scenario, registry } = loaded;
  const cast = castOf(loaded, files);
  const { nodes } = cast;
  const { calls, ...ofSystem } = budgets;
  const simplifications: Simplifications = {
    hasReadClock: false,
    hasSampled: false,
    hasJitter: false,
    hasSpentFirings: false,
  };
  const clients = hasOrdinaryCalls(scenario.calls)
    ? new ScenarioClients(scenario.calls!, nodes, registry, calls)
    : undefined;
  const observed = properties.observed.map((property) =>
    hasClock ? property : noticingTime(property, simplifications),
  );
  const system: CheckedSystem = {
    ...cast,
    network: 'ordered',
    budgets: ofSystem,
    crashing: nodes.filter(({ role }) => faults.atOnce.has(role.name)).map(({ id }) => id),
    properties: [...(clients === undefined ? [] : [clients.memory]), ...observed, ...properties.ofCalls],
  };
  const atOnce = Array.from(faults.atOnce, ([name, downMax]) => ({
    places: [...nodes.keys()].filter((place) => nodes[place]!.role.name === name),
    downMax,
  }));
  const rules = {
    seed: scenario.seed,
    hasClock,
    breaksStreams: faults.breaksStreams,
    atOnce,
    clients,
    simplifications,
  };
  return new ActorSystem(system, new FrameTable(system, false, true), rules);
}

export function modelOfScenario({ loaded: { scenario } }: OpenScenario, system: ActorSystem): Model<unknown, unknown> {
  const { scenarioOf: _, ...model } = modelOfSystem(system);
  return { ...model, name: scenario.name, about: scenario.about };
}

/** The model to which the numbers of a scenario's paths refer. */
export function loadedModelOf(
  open: OpenScenario,
  budgets: ScenarioBudgets = budgetsOf(open, 'search'),
): Required<LoadedModel> {
  const rebuild = () => modelOfScenario(open, systemOf(open, budgets));
  return { kind: 'loaded', model: rebuild(), values: budgets, rebuild };
}
