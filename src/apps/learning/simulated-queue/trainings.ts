/**
 * Prepares each training of a simulated run when it is about to begin, because only then are its nodes known.
 *
 * A training is prepared from an `Assignment` alone, which is recorded at each start of a node. A replay therefore
 * needs no simulated world.
 */
import { trainingWork } from '../../../actors/learning/training-work.ts';
import { SectionRefused } from '../../../authoring/protocols/define.ts';
import { workingRoleOf } from '../../../authoring/protocols/roster/signed-roster.ts';
import type { Fault } from '../../../faults/faults.ts';
import type { NodeSpecification } from '../../../host/node.ts';
import { assert } from '../../../kernel/assert.ts';
import type { ValueMap } from '../../../kernel/codec.ts';
import { makeNodeId, type NodeId } from '../../../kernel/ids.ts';
import { BlobStore } from '../../../kernel/storage/blobs.ts';
import { furtherProgramFile, programFileName } from '../../../kernel/user-code/programs.ts';
import { isAggregator } from '../../../protocols/learning/queue/rules.ts';
import type { LoadRefusal } from '../../../protocols/learning/queue/supervision.ts';
import { planOf } from '../../../scenario/invitations/check.ts';
import type { PreparedRun } from '../../../scenario/invitations/stewardship.ts';
import { membersOf, prepareSections, specificationsOf, type Prepared } from '../../../scenario/prepare.ts';
import type { ResolvedScenario } from '../../../scenario/resolved.ts';
import { namedProgram, nameFurtherProgram } from '../../../scenario/subprocesses/programs.ts';
import { bringsCode, playingRolesOf, resolveSubmission, submitOperation, type SubmitInput } from './submissions.ts';

/** Stands for the file of a scenario: the call that submitted it, or null for the deployed one, and its first nodes. */
export type Submitted = { readonly call: string | null; readonly nodes: readonly NodeId[] };

/** What a node is started with. */
export type Assignment = Submitted & {
  readonly id: string;
  readonly number: number;
  readonly decliners: readonly NodeId[];
  readonly firstIncarnation?: number;
  readonly isStopping?: true;
  /** For the judge: the site may take part only with its owner's approval. */
  readonly needsApproval?: true;
};

/** The framework passes an assignment on as a plain map, without reading it. */
export const readAssignment = (assignment: ValueMap): Assignment => assignment as Assignment;

interface Training extends Pick<Prepared, 'sections' | 'specifications'> {
  readonly scenario: ResolvedScenario;
  /** The blobs that the training's sections name. The deployed training has its blobs in the world instead. */
  readonly blobs?: BlobStore;
  /** Whether it brings code that the network was not deployed with. */
  readonly hasCode?: boolean;
}

/** A search meets many sets of nodes. */
const preparedMax = 16;

/** Each newcomer keeps its data, and may enter the training later. */
function withNewcomers(scenario: ResolvedScenario, nodes: readonly NodeId[]): ResolvedScenario {
  const effect = { kind: 'join', who: { kind: 'nodes', nodes }, changesRoster: true } as const;
  const joining: Fault = { id: 'newcomers', trigger: { kind: 'time', atUs: 0 }, effect, drawn: false };
  return { ...scenario, faults: [joining] };
}

function withoutNodes(scenario: ResolvedScenario, absent: readonly NodeId[]): ResolvedScenario {
  const nodes = Object.entries(scenario.nodes).map(([role, indices]) => [
    role,
    indices.filter((index) => !absent.includes(makeNodeId(role, index))),
  ]);
  return { ...scenario, nodes: Object.fromEntries(nodes), faults: [] };
}

export class Trainings {
  /** The scenario of the run. */
  readonly network: ResolvedScenario;
  /** The role of the nodes that have data. */
  readonly siteRole: string;
  readonly deployed: Submitted;
  /** The nodes that take part in trainings. */
  readonly players: readonly NodeId[];
  /** Without a client, the nodes of a training are fixed when it is submitted. */
  readonly hasClient: boolean;
  readonly #run: PreparedRun;
  readonly #prepared = new Map<string, Training | LoadRefusal>();

  constructor(run: PreparedRun) {
    this.#run = run;
    const { ids, all } = membersOf(run.scenario);
    const roles = playingRolesOf(run.scenario, run.registry);
    const plan = planOf(run.scenario, run.registry);
    const workingRole = 'refusal' in plan ? undefined : workingRoleOf(plan);
    this.network = run.scenario;
    this.siteRole = workingRole ?? 'worker';
    this.hasClient = workingRole === undefined;
    this.players = roles.flatMap((role) => all[role]!);
    this.deployed = { call: null, nodes: roles.flatMap((role) => ids[role]!) };
  }

  /** The first line of `operate` that submits this. */
  findCall({ scenario, set }: SubmitInput): string | undefined {
    const isSame = (input: SubmitInput): boolean =>
      input.scenario === scenario && JSON.stringify(input.set) === JSON.stringify(set);
    return this.#run.scenario.calls?.written.find(({ name, input }) => name === submitOperation && isSame(input))?.id;
  }

  resolve(call: Submitted['call']): ResolvedScenario | LoadRefusal {
    const { scenario, registry } = this.#run;
    const line = scenario.calls?.written.find(({ id }) => id === call);
    return line === undefined ? scenario : resolveSubmission(line.input, scenario, registry);
  }

  prepare({ call, nodes }: Submitted): Training | LoadRefusal {
    if (call === null) return { ...this.#run.prepared, scenario: this.#run.scenario };

    const key = [call, ...nodes].join();
    const training = this.#prepared.get(key) ?? this.#prepareSubmitted(call, nodes);
    if (this.#prepared.size >= preparedMax) this.#prepared.clear();
    this.#prepared.set(key, training);
    return training;
  }

  /** A training that a node has loaded. */
  loaded(submitted: Submitted): Training {
    const training = this.prepare(submitted);
    assert(!('refusal' in training), 'a node plays only a training that it has loaded');
    return training;
  }

  /** A submitted training sees the first reply of its own trainer, if it has one, and of no other. */
  #suppliesOf(submitted: ResolvedScenario): PreparedRun['supplies'] {
    const { registry, supplies } = this.#run;
    const name = nameFurtherProgram(submitted, this.network, registry);
    const files = new Map(supplies.files);
    if (name !== undefined) files.set(programFileName, files.get(furtherProgramFile(name))!);
    if (namedProgram(submitted, registry) === undefined) files.delete(programFileName);
    return { ...supplies, files };
  }

  #prepareSubmitted(call: string, members: readonly NodeId[]): Training | LoadRefusal {
    const { registry, supplies } = this.#run;
    const resolved = this.resolve(call);
    if ('refusal' in resolved) return resolved;

    const others = this.players.filter((id) => !members.includes(id));
    const { calls: _, ...scenario } = this.hasClient ? withNewcomers(resolved, others) : withoutNodes(resolved, others);
    try {
      const blobs = new BlobStore(supplies.sha256);
      const sections = prepareSections(scenario, registry, this.#suppliesOf(resolved), blobs);
      const hasCode = bringsCode(resolved, this.network, registry);
      return {
        scenario,
        sections,
        blobs,
        hasCode,
        specifications: specificationsOf(scenario, registry, sections, supplies),
      };
    } catch (error) {
      if (!(error instanceof SectionRefused)) throw error;
      return { refusal: `${error.path.join('.')}: ${error.message}` };
    }
  }

  /** A node as a live one is configured for a training, in each version of its role. */
  specify(node: NodeId, assignment: Assignment): NodeSpecification {
    const { call: _call, needsApproval: _needsApproval, nodes, isStopping, ...run } = assignment;
    const { section, stopping } = trainingWork.asker;
    const assign = (specification: NodeSpecification): NodeSpecification => {
      const { config, versions } = specification;
      const trainingRun = { ...run, committee: nodes.filter(isAggregator) };
      const stop = isStopping && { [section]: { ...(config[section] as ValueMap), ...stopping } };
      return {
        ...specification,
        assignment,
        config: { ...config, trainingRun, ...stop },
        ...(versions && { versions: versions.map(assign) }),
      };
    };
    return assign(this.loaded(assignment).specifications.find(({ id }) => id === node)!);
  }
}
