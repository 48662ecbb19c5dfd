/** Finds the model that a broken law is about, and its counterpart in the run without faults. Only `why` needs this. */
import type { LawSetting } from '../../../../authoring/protocols/laws.ts';
import type {
  ContentsWatch,
  Contribution,
  CounterpartWatch,
  ModelContents,
} from '../../../../authoring/protocols/model-contents.ts';
import type { NodeId } from '../../../../kernel/ids.ts';
import type { Observation } from '../../../../kernel/properties.ts';
import { groupDigits } from '../../../../kernel/text/plain-words.ts';
import type { JobValue } from '../lineage.ts';
import { isModel } from '../value-choice.ts';
import { nameLaw, type LawCheck, type LawId } from './catalogue.ts';
import { factorOf, trainingsMax, type KnownVector, type Training } from './combinations.ts';
import { LawJudge, type LawfulProtocol } from './judge.ts';

/** The vector that a job has delivered, trained from or made. */
interface Subject {
  readonly node: NodeId;
  readonly round: number;
  /** Such as `the merged model of round 7 at server-00`. Corresponding vectors of two runs have the same name. */
  readonly name: string;
  /** Undefined if the vector is unknown. */
  readonly vector: KnownVector | undefined;
  readonly isDelivery: boolean;
}

const caveats = {
  unknown: 'Orrery cannot follow the arithmetic of your own task, so the factors are not known.',
  ownJob: 'Orrery cannot follow the arithmetic of your own job. The factors only show which updates have had a part.',
  robust: 'A robust rule has no exact factors. These only show which updates have had a part.',
  forged:
    "Attackers have made some of the updates, so the factors are not exact: an attacker's update may hold anything. " +
    'The run without faults has no attackers.',
  cut: `Only the latest ${groupDigits(trainingsMax)} trainings are followed, so earlier rounds are left out.`,
};

/** Follows the vectors of one run, and tells what they consist of. */
class ContentsReader {
  readonly #judge: LawJudge;
  readonly #learnersRole: string;
  readonly #learners: readonly NodeId[];
  #hasForgeries = false;

  constructor(protocol: LawfulProtocol, setting: LawSetting) {
    this.#judge = new LawJudge(protocol, setting);
    this.#learnersRole = protocol.learners;
    this.#learners = setting.honestNodes.get(protocol.learners) ?? [];
  }

  /** Takes the next observation. `subject` is present if it ends a job of an honest node that laws judge. */
  observe(observation: Observation): { checks: readonly LawCheck[]; subject?: Subject | undefined } {
    const checks = this.#judge.observe(observation);
    if (observation.kind !== 'job-done') return { checks };
    this.#hasForgeries ||= !observation.honest;
    const { latest } = this.#judge;
    return { checks, subject: observation.honest && latest !== undefined ? this.#findSubject(latest) : undefined };
  }

  #findSubject({ job, note, model }: NonNullable<LawJudge['latest']>): Subject | undefined {
    const { node, round, kind, results } = job;
    const find = (value: JobValue | undefined): KnownVector | undefined => this.#judge.combinations.find(value?.id);
    const name = (noun: string): string => `the ${noun} of round ${round} at ${node}`;
    const common = { node, round, isDelivery: note?.of === 'delivery' };
    if (note?.of === 'training') {
      const base = job.reads.find(({ slot }) => slot === 'weights') ?? job.reads[0];
      return { ...common, name: `the model from which ${node} trains round ${round}`, vector: find(base?.value) };
    }
    if (note?.of === 'delivery') {
      const shared = note.name === '' ? 'model' : `model "${note.name}"`;
      return { ...common, name: name(note.isPersonal ? 'personal model' : shared), vector: model };
    }
    if (kind !== 'merge' && kind !== 'sum') return undefined;

    // A merge makes an aggregate and then a model. If its weights are unknown, the aggregate may still be known.
    const vector = find(results[1]) ?? find(results[0]);
    const noun = vector !== undefined && isModel(vector) ? 'model' : 'update';
    return { ...common, name: name(`${kind === 'merge' ? 'merged' : 'summed'} ${noun}`), vector };
  }

  /** Call it soon after the subject's job, because old trainings are forgotten. */
  read({ name, vector }: Subject): ModelContents {
    const learners = this.#learners;
    if (vector === undefined) return { name, learners, firstWeights: 1, contributions: [], caveats: [caveats.unknown] };
    const { combinations, hasSeen } = this.#judge;
    const trainings = combinations.listTrainings(vector);
    const countedIn = this.#findCountingRounds(vector);
    const groups = Map.groupBy(trainings, ({ round, learner }) => `${round} ${learner}`);
    const contributions = Array.from(groups.values(), (group): Contribution => {
      const { round, learner } = group[0]!;
      const remark = this.#remark(group, countedIn);
      const factor = group.reduce((sum, { id }) => sum + factorOf(vector, id), 0);
      return { round, learner, factor, ...(remark !== '' && { remark }) };
    });

    const isCut = combinations.horizon > 0 && vector.firstId <= combinations.horizon;
    return {
      name,
      learners,
      firstWeights: vector.start,
      contributions,
      ...(isCut && { firstWholeRound: (trainings[0]?.round ?? 0) + 1 }),
      caveats: [
        ...(vector.hiddenRound >= 0 ? [caveats.ownJob] : []),
        ...(!vector.isExact && hasSeen.robustRule ? [caveats.robust] : []),
        ...((!vector.isExact || vector.isForged) && this.#hasForgeries ? [caveats.forged] : []),
        ...(isCut ? [caveats.cut] : []),
      ],
    };
  }

  /** By a training's id, the round in which it entered a server's model. Among peers, it spreads over many rounds. */
  #findCountingRounds(model: KnownVector): Map<number, number> {
    const { combinations } = this.#judge;
    const rounds = new Map<number, number>();
    const history = model.role === this.#learnersRole ? [] : combinations.listHistory(model);
    for (const [place, before] of history.slice(1).entries()) {
      const after = history[place]!;
      for (const { id } of combinations.listTrainings(after, before)) rounds.set(id, after.round);
    }
    return rounds;
  }

  /** What the factor of a learner's trainings in one round does not show; empty if they are as usual. */
  #remark(trainings: readonly Training[], countedIn: ReadonlyMap<number, number>): string {
    const remarks = trainings.flatMap(({ id, round, bases }) => {
      const model = bases.length === 1 ? this.#judge.combinations.find(bases[0]) : undefined;
      const origin = model?.role === '' ? 'the first weights' : `the model of round ${model?.round}`;
      const counted = countedIn.get(id) ?? round;
      return [
        ...(model !== undefined && model.round < round - 1 ? [`was trained from ${origin}`] : []),
        ...(counted > round ? [`was first counted in round ${counted}`] : []),
      ];
    });
    const several = trainings.length > 1 ? [`is the sum of ${trainings.length} trainings`] : [];
    return [...new Set([...several, ...remarks])].slice(0, 3).join(', and ');
  }
}

/** The sum of the differences between the factors of two models. */
function measureDistance(a: ModelContents, b: ModelContents): number {
  const differences = new Map(a.contributions.map(({ round, learner, factor }) => [`${round} ${learner}`, factor]));
  for (const { round, learner, factor } of b.contributions) {
    differences.set(`${round} ${learner}`, (differences.get(`${round} ${learner}`) ?? 0) - factor);
  }
  return [...differences.values()].reduce((sum, difference) => sum + Math.abs(difference), 0);
}

/** A node may make several vectors of one name, such as one for each cluster. The most similar one corresponds. */
function watchCounterpart(reader: ContentsReader, { node, round }: Subject, model: ModelContents): CounterpartWatch {
  let closest: { readonly contents: ModelContents; readonly distance: number } | undefined;
  return {
    observe(observation) {
      const { subject } = reader.observe(observation);
      if (subject?.name === model.name) {
        const contents = reader.read(subject);
        const distance = measureDistance(model, contents);
        if (distance < (closest?.distance ?? Infinity)) closest = { contents, distance };
      }
      return closest !== undefined && subject?.node === node && subject.round > round;
    },
    get contents() {
      return closest?.contents;
    },
  };
}

/** Keeps the model of the first violation of each law that fails the run. Laws that are judged at the end get the last model. */
export function watchContents(
  protocol: LawfulProtocol,
  setting: LawSetting,
  listFailingRoles: (law: LawId) => readonly string[],
): ContentsWatch {
  const reader = new ContentsReader(protocol, setting);
  const broken = new Map<string, { subject: Subject; contents: ModelContents }>();
  let lastDelivery: Subject | undefined;
  let isOfServer = false;
  return {
    observe(observation) {
      const { checks, subject } = reader.observe(observation);
      if (subject === undefined) return;
      // If a server delivers models, the learners' own models are not the result of the training.
      if (subject.isDelivery && (!isOfServer || observation.role !== protocol.learners)) {
        lastDelivery = subject;
        isOfServer = observation.role !== protocol.learners;
      }
      for (const { law, role, violation } of checks) {
        if (violation === undefined || broken.has(nameLaw(law)) || !listFailingRoles(law).includes(role)) continue;
        broken.set(nameLaw(law), { subject, contents: reader.read(subject) });
      }
    },
    findModel(law) {
      const first = broken.get(law);
      const subject = first?.subject ?? lastDelivery;
      if (subject === undefined) return undefined;
      const contents = first?.contents ?? reader.read(subject);
      return { contents, counterpart: watchCounterpart(new ContentsReader(protocol, setting), subject, contents) };
    },
  };
}
