/**
 * The simulated world of one seed, with its judges. It is built once and then restored from checkpoints, and it writes
 * no trace.
 */
import { SimulatedIdentities } from '../../crypto/simulated-identities.ts';
import { Evaluation } from '../../judge/evaluate.ts';
import { recordKinds } from '../../judge/trace-format.ts';
import { concludedWords } from '../../judge/verdict.ts';
import { present } from '../../kernel/assert.ts';
import type { Value } from '../../kernel/codec.ts';
import { CanonicalWriter } from '../../kernel/encoding/canonical-writer.ts';
import type { NodeId } from '../../kernel/ids.ts';
import type { Observation } from '../../kernel/properties.ts';
import { BlobStore } from '../../kernel/storage/blobs.ts';
import { worldOptionsOf } from '../../run/execute.ts';
import { JudgedRun, type Judged } from '../../run/judged-run.ts';
import type { Machine } from '../../run/trial.ts';
import { prepare } from '../../scenario/prepare.ts';
import { evaluationOptions } from '../../scenario/properties/evaluation-options.ts';
import type { Registry } from '../../scenario/registry.ts';
import type { ResolvedScenario } from '../../scenario/resolved.ts';
import type { SteeredParts } from '../../simulator/faults/steering.ts';
import { CachingSigner } from '../../simulator/node/signing.ts';
import type { SimNode } from '../../simulator/node/sim-node.ts';
import type { TraceSink, Witness } from '../../simulator/watching/recorder.ts';
import type { SimWorldOptions } from '../../simulator/world-options.ts';
import { SimWorld, type AdvanceResult } from '../../simulator/world.ts';
import { PartialJudge } from './partial-judge.ts';

/** What a checkpoint keeps of a `Simulation`. */
export interface SavedSimulation {
  readonly world: Value;
  readonly sequence: number;
  readonly observations: readonly Observation[];
  readonly history: readonly Observation[];
}

/** Why a world has ended. */
export type EndReason = Extract<AdvanceResult, { kind: 'done' }>['why'];

/** What a `Simulation` needs beside its scenario. The `witness` is told of every step. */
export interface SimulationOptions {
  readonly registry: Registry;
  readonly machine: Machine;
  readonly calls: SimWorldOptions['calls'];
  readonly carriage?: SimWorldOptions['carriage'];
  readonly witness: Witness;
}

/** A trace sink that discards its records, but numbers them as a real trace would. */
class NoTrace implements TraceSink {
  readonly kinds = recordKinds;
  readonly format = 3;
  readonly discards = true;
  readonly #writer = new CanonicalWriter();
  #kind = 0;
  sequence = 0;

  open(kind: number): CanonicalWriter {
    this.#kind = kind;
    return this.#writer.begin();
  }

  close(): void {
    if (this.#kind !== recordKinds.observation) this.sequence += 1;
  }
}

/** A rough estimate of what a checkpoint holds of its own for each node, queued event and observation. */
const bytesPer = { node: 12_000, event: 600, observation: 60 };

/** A world that can be saved and restored, together with the observations that its judges need. */
export class Simulation {
  readonly scenario: ResolvedScenario;
  readonly world: SimWorld;
  readonly parts: SteeredParts;
  readonly nodes: ReadonlyMap<NodeId, SimNode>;
  readonly judge: PartialJudge;
  /** The observations that `judge` reads, from the start of the run. */
  observations: Observation[] = [];
  /** All observations from the start of the run, for `judgeEnd`. */
  #history: Observation[] = [];
  readonly #createJudge: (scenario: ResolvedScenario) => JudgedRun;
  readonly #trace = new NoTrace();
  readonly #blobs: BlobStore;
  readonly #dataBytes: number;
  #start: SavedSimulation | undefined;

  constructor(scenario: ResolvedScenario, { registry, machine, calls, carriage, witness }: SimulationOptions) {
    const { sha256, signatures: scheme } = machine;
    const identities = new SimulatedIdentities({ seed: scenario.seed, sha256, scheme });
    const blobs = (this.#blobs = new BlobStore(sha256));
    const prepared = prepare(
      scenario,
      registry,
      { ...machine, publicKeyOf: (id) => identities.publicKeyOf(id) },
      blobs,
    );
    const { kinds } = (this.judge = new PartialJudge(scenario, registry));
    const evaluation = new Evaluation(evaluationOptions(scenario, registry));
    this.#createJudge = (whole) => new JudgedRun(whole, registry, prepared, { sha256, digest: 'fingerprint' });
    let parts: SteeredParts | undefined;
    this.scenario = scenario;
    this.#dataBytes = blobs.residentBytes;
    this.world = new SimWorld({
      ...worldOptionsOf(scenario, registry, prepared, { ...machine, pure: false }),
      nodes: prepared.specifications.map((node) => ({ ...node, trustsHandlers: true })),
      stalledAfterUs: null,
      stallsWhenCertain: false,
      calls,
      carriage,
      blobs,
      runner: machine.runnerFor(blobs),
      signer: new CachingSigner(identities, sha256),
      steer: (given) => (parts = given),
      watcher: {
        trace: this.#trace,
        witness,
        watches: (kind) => evaluation.watches(kind),
        observe: (observation) => {
          this.#history.push(observation);
          if (kinds.has(observation.kind)) this.observations.push(observation);
        },
      },
    });
    this.parts = present(parts, 'the parts of the world');
    this.nodes = new Map(this.parts.nodes.map((node) => [node.id, node]));
  }

  /**
   * Judges a run that has reached its end, in the same way as a cold run. `scenario` must include the run's mutations.
   */
  judgeEnd(scenario: ResolvedScenario, why: EndReason): Judged {
    const judge = this.#createJudge(scenario);
    for (const observation of this.#history) judge.watcher.observe(observation);
    const because = why === 'concluded' ? concludedWords : why;
    return judge.finish(this.#blobs, {
      at: this.world.now,
      complete: true,
      because,
      isQuiet: why === 'quiet',
      unfinished: this.world.unfinished(),
      abandoned: this.world.listAbandoned(),
    });
  }

  /** When a property last had something to judge: a node's observation, or the answer to a call. */
  get progressUs(): number {
    return (
      this.observations.findLast(({ kind, data }) => !kind.startsWith('world-') || data['outcome'] === 'answered')
        ?.at ?? 0
    );
  }

  /** An estimate of the memory that `save` keeps alive. */
  get bytes(): number {
    const blobBytes = Math.max(0, this.#blobs.residentBytes - this.#dataBytes);
    const { node, event, observation } = bytesPer;
    return blobBytes + node * this.nodes.size + event * this.world.pending + observation * this.#history.length;
  }

  save(): SavedSimulation {
    return {
      world: this.world.save(),
      sequence: this.#trace.sequence,
      observations: this.observations.slice(),
      history: this.#history.slice(),
    };
  }

  /** Goes back to a checkpoint, or to the start. */
  load(saved: SavedSimulation | undefined): void {
    if (this.#start === undefined) {
      this.world.begin();
      this.#start = this.save();
    }
    const { world, sequence, observations, history } = saved ?? this.#start;
    // A step that threw has left its node marked as stepping.
    for (const node of this.parts.nodes) node.stepping = false;
    this.world.load(world);
    this.#trace.sequence = sequence;
    this.observations = observations.slice();
    this.#history = history.slice();
  }
}
