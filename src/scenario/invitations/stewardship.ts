/** What the key `invite` adds to a registry. Only types: a scenario without the key loads nothing of this folder. */
import type { OperationDefinitions } from '../../actors/define.ts';
import type { StewardExtension } from '../../actors/roster/steward.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation, Property } from '../../kernel/properties.ts';
import type { InvitedNetwork } from '../../simulator/supervisor/invited-network.ts';
import type { Prepared, Supplies } from '../prepare.ts';
import type { Problem, ReportProblem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import type { SourceNode } from '../text/source.ts';

export interface Stewardship {
  /** The roles of the stewards. They have no entry under `nodes`, and are in every vocabulary. */
  readonly roles: readonly string[];
  /** What `operate` may call at any node. */
  readonly operations: OperationDefinitions;
  /** Reports what neither a run nor a deployment could do. */
  check(scenario: ResolvedScenario, registry: Registry, report: ReportProblem): void;
  /** By the id of each steward, the node beside it. */
  listStewards(scenario: ResolvedScenario, registry: Registry): ReadonlyMap<NodeId, NodeId>;
  /** Adds the stewards and their supervisor to a run. A deployed node loads neither this nor `work`. */
  readonly cast?: (run: PreparedRun) => Prepared;
  readonly work?: SimulatedWork | undefined;
}

export interface PreparedRun {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly supplies: Supplies;
  readonly prepared: Prepared;
}

/** A system's queue of work, which a network with invitations runs. */
export interface QueuedWork {
  readonly extension: StewardExtension;
  /** Its operations, as a scenario writes them. */
  readonly operations: OperationDefinitions;
  simulate(): Promise<SimulatedWork>;
}

export type Inlined =
  | { readonly kind: 'opened'; readonly root: SourceNode }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** The same in a run. Each piece of work is a *job*, with a scenario of its own. */
export interface SimulatedWork {
  /** Writes the text of each submitted scenario into its call. */
  inline(root: SourceNode, file: string, registry: Registry): Promise<Inlined>;
  /** The scenarios that the calls submit. */
  listSubmitted(scenario: ResolvedScenario, registry: Registry, report?: ReportProblem): ResolvedScenario[];
  /** A property that judges each job by itself, if its role plays in jobs. */
  judgeEachJob(property: Property, scenario: ResolvedScenario, vocabulary: Registry): Property;
  prepare(run: PreparedRun): {
    /** The nodes that get assignments, in place of those of the same ids. */
    readonly specifications: readonly NodeSpecification[];
    readonly superviseWork: InvitedNetwork['superviseWork'];
    readonly watchJobs: () => JobWatch;
  };
}

/** Follows the jobs of one run. */
export interface JobWatch {
  /** Gives the job to which an observation belongs. */
  observe(observation: Observation): RunningJob | undefined;
  /** All jobs in their order. `name` is a folder's, and `words` say how the job has ended. */
  list(): readonly { readonly id: string; readonly name: string; readonly words: string }[];
}

export interface RunningJob {
  readonly id: string;
  readonly scenario: ResolvedScenario;
  readonly sections: Prepared['sections'];
}
