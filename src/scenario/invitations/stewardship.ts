/**
 * The hooks that a scenario with `invite` adds to its registry, as `registry.stewardship`.
 *
 * A *steward* is the actor beside a node that keeps the roster (authoring/protocols/roster/supervision.ts). A system may also give
 * the stewards a queue of *jobs*, each with a scenario of its own. Learning does: its jobs are trainings.
 *
 * stewards.ts builds the hooks, and the framework calls them in this order:
 *
 *     the file is opened    inlineSubmissions     stewards.ts
 *     it is resolved        checkScenario         scenario/resolve.ts
 *     its data is read      resolveSubmissions    scenario/data/data-files.ts
 *     a run is prepared     addStewards           scenario/prepare.ts
 *     the run is judged     judgeEachJob          scenario/properties/evaluation-options.ts
 *
 * Keep this file to types, so that a scenario without `invite` loads no code of this folder.
 */
import type { OperationDefinitions } from '../../authoring/actors/define.ts';
import type { StewardExtension } from '../../authoring/actors/roster/steward.ts';
import type { NodeSpecification } from '../../host/node.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation, Property } from '../../kernel/properties.ts';
import type { InvitedNetwork } from '../../simulator/supervisor/invited-network.ts';
import type { Prepared, Supplies } from '../prepare.ts';
import type { Problem, ReportProblem } from '../problems.ts';
import type { Registry } from '../registry.ts';
import type { ResolvedScenario } from '../resolved.ts';
import type { SourceNode } from '../text/source.ts';

/** What the framework knows of a scenario's stewards, in a run and in a deployment. */
export interface Stewardship {
  /** The stewards' roles, such as `registrar` and `worker-follower`. A scenario does not list them under `nodes`. */
  readonly roles: readonly string[];
  /** The operations that `operate` may call at every node, such as `roster.invite`. */
  readonly operations: OperationDefinitions;
  /** Reports the mistakes in a scenario's invitations and submissions. */
  checkScenario(scenario: ResolvedScenario, registry: Registry, report: ReportProblem): void;
  /** Maps the id of each steward to the id of the node beside it. */
  listStewards(scenario: ResolvedScenario, registry: Registry): ReadonlyMap<NodeId, NodeId>;
  /** Left out where a scenario is only deployed, so that a live node does not load the simulator. */
  readonly simulation?: {
    /** Adds a steward beside each node of a run, and their supervisor. Throws `SectionRefused`. */
    addStewards(run: PreparedRun): Prepared;
    /** Undefined in a network without jobs, whose nodes run the scenario once. */
    readonly queue: SimulatedQueue | undefined;
  };
}

/** A run whose sections and nodes are prepared, before its stewards are added. */
export interface PreparedRun {
  readonly scenario: ResolvedScenario;
  readonly registry: Registry;
  readonly supplies: Supplies;
  readonly prepared: Prepared;
}

/** A system's queue of jobs, which it offers as `queue` in its services.ts. */
export interface JobQueue {
  /** The parts that the queue adds to each steward's actor. */
  readonly extension: StewardExtension;
  /** The queue's operations, with their inputs as `operate` writes them. */
  readonly operations: OperationDefinitions;
  /** Imports the code that only the simulator needs. */
  loadSimulation(): Promise<SimulatedQueue>;
}

/** The parsed text of a scenario, or why it cannot be read. */
export type OpenedSource =
  | { readonly kind: 'opened'; readonly root: SourceNode }
  | { readonly kind: 'refused'; readonly problems: readonly Problem[] };

/** Runs queued jobs in the simulator. All runs of a process share it, so it must keep no state of a run. */
export interface SimulatedQueue {
  /** Replaces the path in each submitting call by that file's text, so that a stored run replays without the file. */
  inlineSubmissions(root: SourceNode, file: string, registry: Registry): Promise<OpenedSource>;
  /** The modules that the submitted scenarios name. */
  listSubmittedModules(calls: ResolvedScenario['calls'], registry: Registry): string[];
  /** Returns the valid scenarios that the calls submit. `report` gets the mistakes of the invalid scenarios. */
  resolveSubmissions(scenario: ResolvedScenario, registry: Registry, report?: ReportProblem): ResolvedScenario[];
  /**
   * Wraps a property of a role that starts again for each job, so that it keeps one state per job. Other properties are
   * returned unchanged.
   */
  judgeEachJob(property: Property, scenario: ResolvedScenario, vocabulary: Registry): Property;
  /** Prepares the jobs of a run, for `addStewards`. Throws `SectionRefused`. */
  prepareJobs(run: PreparedRun): PreparedJobs;
}

/**
 * What a queue adds to a prepared run. A prepared run may be executed many times, so each function must return a new
 * object.
 */
export interface PreparedJobs {
  /** The nodes that take part in jobs, each with `assign`. They replace the run's nodes of the same ids. */
  readonly specifications: readonly NodeSpecification[];
  /** Creates the part of the supervisor that carries out the queue's orders. */
  readonly superviseWork: InvitedNetwork['superviseWork'];
  readonly watchJobs: () => JobWatch;
}

/** Sorts the observations of one run by job, so that run/outcome.ts can state the result of each. */
export interface JobWatch {
  /** Must get every observation, in order. Returns the job that the observing node began last, if any. */
  observe(observation: Observation): RunningJob | undefined;
  /** All jobs in the queue's order. `name` names the folder of a job's results, and `words` describe its state. */
  list(): readonly { readonly id: string; readonly name: string; readonly words: string }[];
}

/** A job that a node has begun, with its own scenario and that scenario's prepared sections. */
export interface RunningJob {
  readonly id: string;
  readonly scenario: ResolvedScenario;
  readonly sections: Prepared['sections'];
}
