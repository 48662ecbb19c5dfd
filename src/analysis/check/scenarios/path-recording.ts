/**
 * Makes a recording of a checker's path, which leads a run through the same inputs (simulator/playback/playback.ts).
 *
 * Faults cannot make one timer late, give two saves different durations, or choose a random number. A recording can.
 */
import type { ActorSystem } from '../../../checker/actors/actor-model.ts';
import type { Choice } from '../../../checker/actors/choices.ts';
import { namedFrames, type PathStep } from '../../../checker/actors/scenario.ts';
import { present } from '../../../kernel/assert.ts';
import { choose, uniform, type Dice } from '../../../kernel/draws.ts';
import { limits } from '../../../kernel/limits.ts';
import { generationKeyOf } from '../../../kernel/node/timer-names.ts';
import type { Micros } from '../../../kernel/time.ts';
import {
  sourceOfIdentity,
  sourceOfSave,
  sourceOfTask,
  sourceOfTimer,
  type RecordedInput,
  type RecordedLife,
  type Recording,
} from '../../../simulator/playback/recording.ts';

/** The least time between two steps. It is short, so that the time of the run stays near the checker's clock. */
const stepGapUs = 10;
/** The dice that are tried for one step, and how near their numbers must come to end the search sooner. */
const rollsMax = 20_000;
const sampleErrorMax = 0.000_2;

/** The cause of an input, under the name that a run gives it. */
type Cause = Pick<RecordedInput, 'source' | 'occurrence'>;

/** A step with its time in the run, the reading of the checker's clock, and the frame that arrives in it. */
type TimedStep = PathStep & { readonly atUs: Micros; readonly clockUs: Micros; readonly frame: Cause | undefined };

/** The recording of a path, and the time of each of its steps. */
export function recordPath(system: ActorSystem, steps: readonly PathStep[]): { recording: Recording; times: Micros[] } {
  const frames = namedFrames(system, steps);
  const arrivals = new Map(
    frames.flatMap(({ identity, arrivals: indexes }) =>
      indexes.map((index, occurrence) => [index, { source: sourceOfIdentity(identity), occurrence }] as const),
    ),
  );
  const timed = assignTimes(system, steps, arrivals);
  const endUs = timed.at(-1)!.atUs + stepGapUs;

  const lives = system.nodes.flatMap((_, node) => {
    const own = timed.filter((step) => step.node === node);
    const nodeRecording = recordNode(system, own, endUs);

    // The frames that are still in flight arrive after the path, in their order. Lost ones outlast every run.
    const unheard = frames
      .filter((one) => one.arrivals.length === 0 && system.frames.frameOf(one.frame).to === node)
      .map(({ identity, isLost }, place) => ({
        source: sourceOfIdentity(identity),
        occurrence: 0,
        until: isLost ? limits.virtualTimeUsMax : endUs + place,
      }));
    const last = nodeRecording.at(-1)!;
    return [...nodeRecording.slice(0, -1), { ...last, unheard: [...last.unheard, ...unheard] }];
  });

  const times = timed.filter(({ index }) => index >= 0).map(({ atUs }) => atUs);
  return { recording: { format: 1, lives, lost: [] }, times };
}

/** Follows the one clock of all nodes (checker/actors/node-time.ts). `arrivals` has the frames by their steps. */
function assignTimes(
  system: ActorSystem,
  steps: readonly PathStep[],
  arrivals: ReadonlyMap<number, Cause>,
): TimedStep[] {
  let nowUs = 0;

  return steps.map((pathStep) => {
    const { index, node, before, step, move } = pathStep;
    const { states } = system.nodes[node]!;
    const fired =
      move?.kind === 'fire' ? states.stateOf(before).time?.timers.find(({ id }) => id === move.about) : undefined;
    const clockUs = move === undefined ? 0 : Math.max(nowUs, fired?.dueUs ?? 0);

    nowUs = Math.max(nowUs, clockUs, states.stateOf(step.nodeAfter).time?.nowUs ?? 0);
    return { ...pathStep, clockUs, atUs: clockUs + (index + 1) * stepGapUs, frame: arrivals.get(index) };
  });
}

/** The incarnations of the node that takes these steps. */
function recordNode(system: ActorSystem, steps: readonly TimedStep[], endUs: Micros): RecordedLife[] {
  const starts = [...steps.keys()].filter((place) => place === 0 || steps[place]!.move?.kind === 'restart');
  // A run counts the armings of a timer across restarts.
  const generations = new Map<string, number>();

  return starts.map((start, incarnation) => {
    const incarnationSteps = steps.slice(start, starts[incarnation + 1]);
    const requests = new OpenRequests(system, generations);
    const inputs = incarnationSteps.flatMap((step) => recordInputs(step, requests, incarnationSteps[0]!.clockUs));

    const crash = incarnationSteps.find(({ move }) => move?.kind === 'crash');
    const until = crash?.atUs ?? endUs;
    return {
      node: system.system.nodes[incarnationSteps[0]!.node]!.id,
      incarnation,
      until,
      damaged: [],
      savesKept: Number(crash?.move?.about ?? 0),
      inputs,
      unheard: requests.unanswered.map((cause, place) => ({ ...cause, until: until + place })),
    };
  });
}

/** The inputs of one step: two for a start, and none for a crash, a loss or the time-out of a client. */
function recordInputs(timed: TimedStep, requests: OpenRequests, startUs: Micros): RecordedInput[] {
  const { atUs, clockUs, step, move, frame } = timed;
  const answer = requests.answer(timed);
  requests.add(timed);

  const stamp = { at: clockUs, mono: clockUs - startUs, dice: findDice(step.choices, atUs + timed.node) };
  if (move === undefined || move.kind === 'restart') {
    return ['start', 'restored'].map((source, place) => ({ at: atUs + place, stamp, source, occurrence: 0 }));
  }
  const cause = move.asked === undefined ? (frame ?? answer) : { source: 'operation', occurrence: 0 };
  return cause === undefined ? [] : [{ at: atUs, stamp, ...cause }];
}

/** Whether a step gives its node an input. */
export const hasInput = ({ move }: PathStep): boolean =>
  move?.kind === 'call' ? move.asked !== undefined : move?.kind !== 'lose' && move?.kind !== 'crash';

/** The timers, saves and tasks that one incarnation has asked for. */
class OpenRequests {
  /** Oldest first. A cancelled timer stays here, so that it does not fire before it is cancelled. */
  readonly unanswered: Cause[] = [];
  readonly #system: ActorSystem;
  readonly #generations: Map<string, number>;
  /** By the id of a timer, the source of its latest arming. */
  readonly #timers = new Map<string, string>();
  /** By source, how often it was asked for. */
  readonly #counts = new Map<string, number>();

  constructor(system: ActorSystem, generations: Map<string, number>) {
    this.#system = system;
    this.#generations = generations;
  }

  /** Removes and returns the request that a step answers, if any. */
  answer(step: PathStep): Cause | undefined {
    const source = this.#findAnsweredSource(step);
    if (source === undefined) return undefined;

    const place = this.unanswered.findIndex((cause) => cause.source === source);
    const cause = present(this.unanswered[place], `the request of ${source}`);
    this.unanswered.splice(place, 1);
    return cause;
  }

  #findAnsweredSource({ node, before, move }: PathStep): string | undefined {
    if (move?.kind === 'fire') return this.#timers.get(move.about);
    if (move?.kind !== 'saved' && move?.kind !== 'computed') return undefined;

    const { saves, tasks } = this.#system.nodes[node]!.states.stateOf(before);
    if (move.kind === 'saved') return sourceOfSave(saves[0]!.key, saves[0]!.ticket);
    const { task, key } = tasks.find((one) => `${one.task} ${one.key}` === move.about)!;
    return sourceOfTask(task, key);
  }

  /** Adds the requests that a step has made. */
  add({ node, step }: PathStep): void {
    for (const timer of step.armed) {
      const generation = (this.#generations.get(generationKeyOf(timer)) ?? 0) + 1;
      this.#generations.set(generationKeyOf(timer), generation);
      this.#timers.set(timer.id, sourceOfTimer(timer.id, generation));
      this.#open(sourceOfTimer(timer.id, generation));
    }

    // The node's state lists all saves and tasks under way. Those that are not known yet are new.
    const { saves, tasks } = this.#system.nodes[node]!.states.stateOf(step.nodeAfter);
    const underWay = [
      ...saves.map(({ key, ticket }) => sourceOfSave(key, ticket)),
      ...tasks.map(({ task, key }) => sourceOfTask(task, key)),
    ];
    const known = Map.groupBy(this.unanswered, ({ source }) => source);
    for (const source of underWay) {
      if (known.get(source)?.pop() === undefined) this.#open(source);
    }
  }

  #open(source: string): void {
    const occurrence = this.#counts.get(source) ?? 0;
    this.#counts.set(source, occurrence + 1);
    this.unanswered.push({ source, occurrence });
  }
}

/** Dice that make the choices of a step, and come near its sampled numbers. Another `salt` gives other dice. */
function findDice(choices: readonly Choice[], salt: number): Dice {
  const measureError = (dice: Dice, { purpose, outcomes, chosen, sample }: Choice): number =>
    sample === undefined
      ? Number(choose(dice, purpose, outcomes) !== chosen)
      : Math.abs(uniform(dice, purpose) - sample);

  let best = { dice: 0, error: Infinity };
  for (let roll = 0; roll < rollsMax && best.error > sampleErrorMax; roll += 1) {
    const dice = (salt >>> 0) * rollsMax + roll;
    const error = Math.max(0, ...choices.map((choice) => measureError(dice, choice)));
    if (error < best.error) best = { dice, error };
  }
  return best.dice;
}
