/**
 * The laws of taking part. Once the faults are over, every learner trains again (the law `turns`), and its updates count
 * in a model again (`heard`). Without faults, no learner is left out of every round (`everyone`).
 */
import type { Disturbance, LawSetting } from '../../../../authoring/protocols/laws.ts';
import { parseNodeId, type NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { microsPerSecond, type Micros } from '../../../../kernel/time.ts';
import { checkLaw, type LawCheck } from './catalogue.ts';
import type { Training } from './combinations.ts';

/** A learner takes regular turns if at most this many rounds begin between two of its trainings. */
const regularGapMax = 2;
/** A learner is left out if it has missed this many rounds, of which the last `quietRoundsMin` had no fault. */
const missedRoundsMin = 5;
const quietRoundsMin = 4;
/**
 * A learner with timers may have to announce itself again. For that it gets twice its longest timer, and at least this
 * long.
 */
const returnUsMin = 2 * microsPerSecond;

interface Learner {
  /** The learner's latest job on rows, and how many rounds had begun by then. */
  last: Observation | undefined;
  roundsBegun: number;
  gapMax: number;
  /** The learner's trainings since a server last counted one of them, at most one training for each round. */
  uncounted: Pick<Training, 'round' | 'observation'>[];
  uncountedMax: number;
  turnsViolation?: LawCheck;
  countedViolation?: LawCheck;
}

/** Judges the learners of one run. */
export class TurnLaws {
  readonly #setting: LawSetting;
  readonly #role: string;
  /**
   * Whether learners talk to nodes of another role. A fault of one learner then need not concern the other learners.
   */
  readonly #hasServers: boolean;
  /** The honest learners that have rows. */
  readonly #learners = new Map<NodeId, Learner>();
  /** The nodes that are down or have finished. */
  readonly #departedNodes = new Set<NodeId>();
  /** The faults that have hit at least once. */
  readonly #faultsSeen = new Set<string>();
  /** When the last fault ended that disturbed all learners. */
  #allQuietFromUs: Micros = 0;
  /** For each learner, the end of the last fault that disturbed this learner but not all learners. */
  readonly #quietFromUs = new Map<NodeId, Micros>();
  /** When the latest rounds began. A round begins with the first training whose round is higher than any before. */
  #roundStartsUs: Micros[] = [];
  #roundsBegun = 0;
  #highestRound = 0;
  #returnUs = returnUsMin;
  /** Whether a server delivers the models, and all those models are known. */
  #canTellCounted: boolean | undefined;

  constructor(setting: LawSetting, learnersRole: string) {
    this.#setting = setting;
    this.#role = learnersRole;
    this.#hasServers = [...setting.honestNodes].some(([role, nodes]) => role !== learnersRole && nodes.length > 0);
    const { ofNodes = {} } = setting.section as { ofNodes?: Record<NodeId, { samples?: number }> };
    for (const node of setting.honestNodes.get(learnersRole) ?? []) {
      if (ofNodes[node]?.samples === 0) continue;
      this.#learners.set(node, { last: undefined, roundsBegun: 0, gapMax: 0, uncounted: [], uncountedMax: 0 });
    }
  }

  /** Records that a fault has hit, or that a node was restored, was killed or has left. */
  noteWorldEvent({ kind, node, at, data }: Observation): void {
    if (kind === 'world-fault-hit') {
      const fault = String(data['fault']);
      const disturbance = this.#setting.disturbances.get(fault);
      if (disturbance === undefined) return;
      this.#disturb(disturbance.groups, this.#faultsSeen.has(fault) ? at : at + disturbance.lengthUs);
      this.#faultsSeen.add(fault);
    } else if (kind === 'world-restored') {
      this.#disturb([[node]], at);
      this.#departedNodes.delete(node);
    } else if (kind === 'world-killed' || kind === 'world-left') {
      // The last round ends with the server, and not with the beginning of another round.
      if (kind === 'world-left') this.#checkLeftOut(at);
      this.#departedNodes.add(node);
    }
  }

  noteTimer({ role, data }: Observation): void {
    if (role === this.#role) this.#returnUs = Math.max(this.#returnUs, 2 * Number(data['delayUs']));
  }

  readonly #isLearner = (node: NodeId): boolean => parseNodeId(node)?.role === this.#role;

  /** A fault that affects some learners, or separates them from all other nodes, disturbs only those learners. */
  #disturb(groups: Disturbance['groups'], untilUs: Micros): void {
    const learnerGroups = groups.filter((group) => group.length > 0 && group.every(this.#isLearner));
    const otherGroupCount = groups.length - learnerGroups.length;
    const isConfined = this.#hasServers && learnerGroups.length > 0 && otherGroupCount <= 1;
    if (!isConfined) {
      this.#allQuietFromUs = Math.max(untilUs, this.#allQuietFromUs);
      return;
    }
    for (const node of learnerGroups.flat()) {
      this.#quietFromUs.set(node, Math.max(untilUs, this.#quietFromUs.get(node) ?? 0));
    }
  }

  /** Notes a training of a learner, or a job of the user's. `isCountable` says whether a model can show its result. */
  noteTurn(observation: Observation, round: number, isCountable: boolean): void {
    if (round > this.#highestRound) {
      this.#checkLeftOut(observation.at);
      this.#highestRound = round;
      this.#roundsBegun += 1;
      this.#roundStartsUs = [...this.#roundStartsUs, observation.at].slice(-quietRoundsMin);
    }
    const learner = this.#learners.get(observation.node);
    if (learner === undefined) return;
    learner.gapMax = Math.max(learner.gapMax, this.#roundsBegun - learner.roundsBegun);
    learner.last = observation;
    // A learner with timers may pause for long on purpose. Since it trains again, its pause was no violation.
    if (this.#setting.rolesWithTimers.has(this.#role)) delete learner.turnsViolation;
    learner.roundsBegun = this.#roundsBegun;
    // A learner that catches up trains rounds which are over, and those trainings are not expected to count.
    const isCatchingUp = round < this.#highestRound;
    if (!isCountable || isCatchingUp || learner.uncounted.at(-1)?.round === round) return;
    learner.uncounted = [...learner.uncounted, { round, observation }].slice(-missedRoundsMin);
    learner.uncountedMax = Math.max(learner.uncountedMax, learner.uncounted.length);
  }

  /**
   * Notes the new trainings in a model that a server has delivered. `trainings` is undefined if the model is unknown.
   */
  noteCounted(trainings: readonly Training[] | undefined): void {
    this.#canTellCounted = trainings !== undefined && this.#canTellCounted !== false;
    for (const { learner } of trainings ?? []) {
      if (this.#learners.has(learner)) this.#learners.get(learner)!.uncounted = [];
    }
  }

  /** Looks for learners that are left out. A bug may heal by chance, as by a restart, so each round is checked. */
  #checkLeftOut(nowUs: Micros): void {
    // An adversary at an edge can keep honest learners from training, and so can a node that is gone.
    const affectsOnlyItself = (node: NodeId): boolean => this.#hasServers && this.#isLearner(node);
    if (this.#setting.hasAdversaries || ![...this.#departedNodes].every(affectsOnlyItself)) return;

    for (const [node, learner] of this.#learners) {
      if (this.#departedNodes.has(node)) continue;
      const quietFromUs = Math.max(this.#allQuietFromUs, this.#quietFromUs.get(node) ?? 0);
      const gap = this.#roundsBegun - learner.roundsBegun;
      const mayReturn = this.#setting.rolesWithTimers.has(this.#role) && nowUs < quietFromUs + this.#returnUs;
      if (gap >= missedRoundsMin && this.#roundStartsUs[0]! > quietFromUs && !mayReturn) {
        const sentence = `${node} is up, but has not trained in the ${gap} rounds up to round ${this.#highestRound}`;
        learner.turnsViolation ??= checkLaw('turns', this.#role, sentence, learner.last);
      }

      const { uncounted } = learner;
      if (uncounted.length < missedRoundsMin || uncounted.at(-quietRoundsMin)!.observation.at <= quietFromUs) continue;
      const [first, last] = [uncounted[0]!, uncounted.at(-1)!];
      const sentence = `${node} has trained rounds ${first.round} to ${last.round}, and no model counts these updates`;
      learner.countedViolation ??= checkLaw('heard', this.#role, sentence, last.observation);
    }
  }

  /** Returns the checks of all three laws. They wait for the end of the run, because only then are all faults known. */
  judgeEnd(): LawCheck[] {
    if (this.#roundsBegun <= missedRoundsMin) return this.#checkEveryone();
    const role = this.#role;
    const checks = [...this.#learners.values()].flatMap((learner): LawCheck[] => {
      const hasNothingToJudge = learner.last === undefined && learner.turnsViolation === undefined;
      if (hasNothingToJudge) return [];
      const gapMax = Math.max(learner.gapMax, this.#roundsBegun - learner.roundsBegun + 1);
      const turnsCheck = learner.turnsViolation ?? { law: 'turns', role, supportsLaw: gapMax <= regularGapMax };
      const countedCheck = learner.countedViolation ?? {
        law: 'heard',
        role,
        supportsLaw: learner.uncountedMax <= regularGapMax,
      };
      return this.#canTellCounted === true ? [turnsCheck, countedCheck] : [turnsCheck];
    });
    return [...checks, ...this.#checkEveryone()];
  }

  /**
   * Checks that no learner is left out of every round. Only a run without faults shows that the protocol is the cause.
   */
  #checkEveryone(): LawCheck[] {
    if (this.#faultsSeen.size > 0 || this.#setting.hasAdversaries || this.#roundsBegun < quietRoundsMin) return [];
    const activeLearners = [...this.#learners.values()].filter(({ last }) => last !== undefined);
    const isRegular = ({ gapMax, roundsBegun }: Learner): boolean => gapMax === 1 && roundsBegun === this.#roundsBegun;
    if (!activeLearners.every(isRegular)) return [{ law: 'everyone', role: this.#role, supportsLaw: false }];

    const [leftOut] = [...this.#learners].find(([, { last }]) => last === undefined) ?? [];
    const otherLearnersText = `${counted(activeLearners.length, 'other learner')} train in every round`;
    return [
      checkLaw(
        'everyone',
        this.#role,
        leftOut && `${leftOut} has rows and never trains, although ${otherLearnersText}`,
      ),
    ];
  }
}
