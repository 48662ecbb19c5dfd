/** The laws of taking part: once the faults are over, every learner trains again, and its updates count again. */
import type { Disturbance, LawSetting } from '../../../../authoring/protocols/laws.ts';
import { parseNodeId, type NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { counted } from '../../../../kernel/text/plain-words.ts';
import { microsPerSecond, type Micros } from '../../../../kernel/time.ts';
import { checkLaw, type LawCheck } from './catalogue.ts';
import type { Training } from './combinations.ts';

/** A learner takes regular turns if no more rounds than these begin from one of its trainings to the next. */
const usualGapMax = 2;
/** A learner is left out if it has missed this many rounds, of which the last `quietRoundsMin` had no fault. */
const missedRoundsMin = 5;
const quietRoundsMin = 4;
/** A learner with timers may have to announce itself again. It gets twice its longest timer for that, and at least this. */
const returnUsMin = 2 * microsPerSecond;

interface Learner {
  /** Its latest job on rows, and how many rounds had begun by then. */
  last: Observation | undefined;
  roundsBegun: number;
  gapMax: number;
  /** Its latest trainings, at most one for each round, since a server last counted one. */
  unheard: Pick<Training, 'round' | 'observation'>[];
  unheardMax: number;
  turnsViolation?: LawCheck;
  heardViolation?: LawCheck;
}

/** Judges the learners of one run. */
export class TurnLaws {
  readonly #setting: LawSetting;
  readonly #role: string;
  /** Whether learners talk to nodes of another role. A fault of one learner then need not concern the others. */
  readonly #hasServers: boolean;
  /** The honest learners that have rows. */
  readonly #learners = new Map<NodeId, Learner>();
  /** The nodes that are down or have finished. */
  readonly #departed = new Set<NodeId>();
  readonly #struck = new Set<string>();
  /** From when on no fault has disturbed a learner. The empty name stands for all learners. */
  readonly #quietFromUs = new Map<NodeId, Micros>();
  /** When the latest rounds began. A round begins with the first training of a higher round than all before it. */
  #beginnings: Micros[] = [];
  #roundsBegun = 0;
  #highestRound = 0;
  #returnUs = returnUsMin;
  /** Whether a server delivers the models, and all of them are known. */
  #canHear: boolean | undefined;

  constructor(setting: LawSetting, learnersRole: string) {
    this.#setting = setting;
    this.#role = learnersRole;
    this.#hasServers = [...setting.honestNodes].some(([role, nodes]) => role !== learnersRole && nodes.length > 0);
    const { ofNodes = {} } = setting.section as { ofNodes?: Record<NodeId, { samples?: number }> };
    for (const node of setting.honestNodes.get(learnersRole) ?? []) {
      if (ofNodes[node]?.samples === 0) continue;
      this.#learners.set(node, { last: undefined, roundsBegun: 0, gapMax: 0, unheard: [], unheardMax: 0 });
    }
  }

  /** Takes an observation of the world. */
  noteFault({ kind, node, at, data }: Observation): void {
    if (kind === 'world-fault-hit') {
      const fault = String(data['fault']);
      const disturbance = this.#setting.disturbances.get(fault);
      if (disturbance === undefined) return;
      this.#disturb(disturbance.groups, this.#struck.has(fault) ? at : at + disturbance.lengthUs);
      this.#struck.add(fault);
    } else if (kind === 'world-restored') {
      this.#disturb([[node]], at);
      this.#departed.delete(node);
    } else {
      // The last round ends with the server, and not with the beginning of another round.
      if (kind === 'world-left') this.#noteLeftOut(at);
      this.#departed.add(node);
    }
  }

  noteTimer({ role, data }: Observation): void {
    if (role === this.#role) this.#returnUs = Math.max(this.#returnUs, 2 * Number(data['delayUs']));
  }

  readonly #isLearner = (node: NodeId): boolean => parseNodeId(node)?.role === this.#role;

  /** A fault that strikes some learners, or stands between them and all other nodes, disturbs only those learners. */
  #disturb(groups: Disturbance['groups'], untilUs: Micros): void {
    const ofLearners = groups.filter((group) => group.length > 0 && group.every(this.#isLearner));
    const isConfined = this.#hasServers && ofLearners.length > 0 && groups.length - ofLearners.length <= 1;
    for (const node of isConfined ? ofLearners.flat() : ['']) {
      this.#quietFromUs.set(node, Math.max(untilUs, this.#quietFromUs.get(node) ?? 0));
    }
  }

  /** Takes a training of a learner, or an own job. `isCountable` says whether a model can show its result. */
  noteTurn(observation: Observation, round: number, isCountable: boolean): void {
    if (round > this.#highestRound) {
      this.#noteLeftOut(observation.at);
      this.#highestRound = round;
      this.#roundsBegun += 1;
      this.#beginnings = [...this.#beginnings, observation.at].slice(-quietRoundsMin);
    }
    const learner = this.#learners.get(observation.node);
    if (learner === undefined) return;
    learner.gapMax = Math.max(learner.gapMax, this.#roundsBegun - learner.roundsBegun);
    learner.last = observation;
    // Whatever a learner with timers has waited for, it has come back by itself or with its server.
    if (this.#setting.rolesWithTimers.has(this.#role)) delete learner.turnsViolation;
    learner.roundsBegun = this.#roundsBegun;
    // A learner that catches up trains rounds which are over, and nobody expects these to count.
    if (!isCountable || round < this.#highestRound || learner.unheard.at(-1)?.round === round) return;
    learner.unheard = [...learner.unheard, { round, observation }].slice(-missedRoundsMin);
    learner.unheardMax = Math.max(learner.unheardMax, learner.unheard.length);
  }

  /** Takes the new trainings in a model that a server has delivered; undefined if the model is unknown. */
  noteCounted(trainings: readonly Training[] | undefined): void {
    this.#canHear = trainings !== undefined && this.#canHear !== false;
    for (const { learner } of trainings ?? []) {
      if (this.#learners.has(learner)) this.#learners.get(learner)!.unheard = [];
    }
  }

  /** Looks for learners that are left out. A bug may heal by chance, as by a restart, so each round is checked. */
  #noteLeftOut(nowUs: Micros): void {
    // An adversary at an edge can keep honest learners from training, and so can a node that is gone.
    const isGoneAlone = (node: NodeId): boolean => this.#hasServers && this.#isLearner(node);
    if (this.#setting.hasAdversaries || ![...this.#departed].every(isGoneAlone)) return;

    for (const [node, learner] of this.#learners) {
      if (this.#departed.has(node)) continue;
      const quietFromUs = Math.max(this.#quietFromUs.get('') ?? 0, this.#quietFromUs.get(node) ?? 0);
      const gap = this.#roundsBegun - learner.roundsBegun;
      const mayReturn = this.#setting.rolesWithTimers.has(this.#role) && nowUs < quietFromUs + this.#returnUs;
      if (gap >= missedRoundsMin && this.#beginnings[0]! > quietFromUs && !mayReturn) {
        const sentence = `${node} is up, but has not trained in the ${gap} rounds up to round ${this.#highestRound}`;
        learner.turnsViolation ??= checkLaw('turns', this.#role, sentence, learner.last);
      }

      const { unheard } = learner;
      if (unheard.length < missedRoundsMin || unheard.at(-quietRoundsMin)!.observation.at <= quietFromUs) continue;
      const [first, last] = [unheard[0]!, unheard.at(-1)!];
      const sentence = `${node} has trained rounds ${first.round} to ${last.round}, and no model counts these updates`;
      learner.heardViolation ??= checkLaw('heard', this.#role, sentence, last.observation);
    }
  }

  /** Only a whole run knows all of its faults, so the violations are told at its end. */
  judgeEnd(): LawCheck[] {
    if (this.#roundsBegun <= missedRoundsMin) return this.#checkEveryone();
    const role = this.#role;
    const checks = [...this.#learners.values()].flatMap((learner): LawCheck[] => {
      if ((learner.last ?? learner.turnsViolation) === undefined) return [];
      const gapMax = Math.max(learner.gapMax, this.#roundsBegun - learner.roundsBegun + 1);
      const ofTurns = learner.turnsViolation ?? { law: 'turns', role, showsHabit: gapMax <= usualGapMax };
      const ofHearing = learner.heardViolation ?? { law: 'heard', role, showsHabit: learner.unheardMax <= usualGapMax };
      return this.#canHear === true ? [ofTurns, ofHearing] : [ofTurns];
    });
    return [...checks, ...this.#checkEveryone()];
  }

  /** Only a run without faults shows that a protocol itself leaves a learner out. */
  #checkEveryone(): LawCheck[] {
    if (this.#struck.size > 0 || this.#setting.hasAdversaries || this.#roundsBegun < quietRoundsMin) return [];
    const trained = [...this.#learners.values()].filter(({ last }) => last !== undefined);
    const isRegular = ({ gapMax, roundsBegun }: Learner): boolean => gapMax === 1 && roundsBegun === this.#roundsBegun;
    if (!trained.every(isRegular)) return [{ law: 'everyone', role: this.#role, showsHabit: false }];

    const [leftOut] = [...this.#learners].find(([, { last }]) => last === undefined) ?? [];
    const others = `${counted(trained.length, 'other learner')} train in every round`;
    return [checkLaw('everyone', this.#role, leftOut && `${leftOut} has rows and never trains, although ${others}`)];
  }
}
