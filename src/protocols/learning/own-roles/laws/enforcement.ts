/** Turns the checks of the laws (catalogue.ts) into the expectations of a run, and into its warnings. */
import type { LawSetting, LawWarning, LawWatch, ProtocolLaws } from '../../../../authoring/protocols/laws.ts';
import type { Value } from '../../../../kernel/codec.ts';
import {
  factOf,
  irrelevant,
  satisfied,
  violated,
  type Observation,
  type Property,
  type PropertyOutcome,
} from '../../../../kernel/properties.ts';
import { isLearnedLaw, lawIds, lawOf, nameLaw, type LawCheck, type LawId, type LawsInForce } from './catalogue.ts';
import { watchContents } from './contents.ts';
import { judgeHabits } from './habits.ts';
import { judgedKinds, LawJudge, type LawfulProtocol } from './judge.ts';
import { learnLaws } from './learning.ts';

/** Every run warns if one of these laws is broken, whether or not a hunt has learned it. */
const alwaysWarned: ReadonlySet<LawId> = new Set(['once', 'spent', 'repeat', 'staleness']);

const readLaws = ({ section }: LawSetting): LawsInForce => (section['laws'] ?? {}) as LawsInForce;

const isWaived = (id: LawId, { waives = [] }: LawfulProtocol): boolean => isLearnedLaw(id) && waives.includes(id);

/**
 * The roles whose violations of a law fail a run, because the law was learned or declared. A law under `expect` holds
 * every role.
 */
function findFailingRoles(id: LawId, protocol: LawfulProtocol, setting: LawSetting): readonly string[] {
  if (setting.stated.has(nameLaw(id))) return [...setting.honestNodes.keys()];
  const laws = readLaws(setting);
  if (laws === 'off' || isWaived(id, protocol)) return [];
  if (!isLearnedLaw(id)) return protocol[id] === undefined ? [] : [...setting.honestNodes.keys()];
  return Object.keys(laws).filter((role) => laws[role]!.some((entry) => lawOf(entry) === id));
}

function describeRemedy(check: LawCheck, protocol: LawfulProtocol, { stated }: LawSetting): string {
  const { law: id, waiver = id, isUnjudged } = check;
  if (isUnjudged === true) {
    return `Remove ${id === 'staleness' ? 'discounted, or staleness,' : id} from learning(…), or combine the updates by the jobs merge and sum`;
  }
  if (stated.has(nameLaw(id))) return 'The scenario states this law under expect';
  if (isLearnedLaw(id)) return `If you intend that, give learning(…) the part waives: ['${waiver}']`;
  if (protocol[id] !== undefined) return `That is not what learning(…) declares as ${id}`;
  return "Declare in learning(…) what you intend: staleness: 'none', or staleness: { rounds: N }";
}

function describeJob({ kind, data }: Observation): string {
  return kind === 'job-done'
    ? `ended the job ${String(data['job'])} of round ${String(data['round'])}`
    : 'ended the run';
}

function toViolation(check: LawCheck, observation: Observation, remedy: string): PropertyOutcome {
  const seen = [check.earlier ?? [], observation.node === '' && check.earlier ? [] : observation].flat();
  const facts = seen.map((one) => factOf(one, describeJob(one)));
  // Violations of one law are one failure, whichever nodes and events they name.
  return { ...violated(`${check.violation}. ${remedy}`, ...facts), signature: '' };
}

/** The judge of one run, which all of its laws share. Each of them is given the same observation in turn. */
class SharedJudge {
  readonly #judge: LawJudge;
  readonly #judgeHabits: () => readonly LawCheck[];
  #latest: Observation | undefined;
  #checks: readonly LawCheck[] = [];

  constructor(protocol: LawfulProtocol, setting: LawSetting) {
    const laws = readLaws(setting);
    this.#judge = new LawJudge(protocol, setting);
    this.#judgeHabits = () => judgeHabits(this.#judge.readWiring(), laws === 'off' ? {} : laws, protocol.waives ?? []);
  }

  check(observation: Observation): readonly LawCheck[] {
    if (observation === this.#latest) return this.#checks;
    this.#latest = observation;
    this.#checks = this.#judge.observe(observation);
    const isEnd = observation.kind === 'world-run-ended' && observation.data['complete'] === true;
    if (isEnd) this.#checks = [...this.#checks, ...this.#judgeHabits()];
    return this.#checks;
  }
}

function listProperties(protocol: LawfulProtocol, setting: LawSetting): Property[] {
  // A search judges many runs with the same properties. A law that starts for the second time begins the next run.
  let current = { judge: undefined as SharedJudge | undefined, started: new Set<LawId>() };
  const start = (id: LawId): Value => {
    if (current.started.has(id)) current = { judge: undefined, started: new Set() };
    current.started.add(id);
    return (current.judge ??= new SharedJudge(protocol, setting)) as unknown as Value;
  };

  return lawIds.flatMap((id): Property[] => {
    const roles = findFailingRoles(id, protocol, setting);
    // A role may have habits of a law for its own jobs, although its merges and sums break that law without faults.
    const laws = readLaws(setting);
    const holdsPlainly = (role: string): boolean =>
      !isLearnedLaw(id) || setting.stated.has(nameLaw(id)) || (laws !== 'off' && laws[role]!.includes(id));
    const observe = (state: Value, observation: Observation): PropertyOutcome => {
      const checks = (state as unknown as SharedJudge).check(observation);
      const isOwn = ({ law, role, waiver }: LawCheck): boolean =>
        law === id && roles.includes(role) && (waiver !== undefined || holdsPlainly(role));
      const broken = checks.find((check) => check.violation !== undefined && isOwn(check));
      if (broken !== undefined) return toViolation(broken, observation, describeRemedy(broken, protocol, setting));
      return checks.some(isOwn) ? satisfied : irrelevant;
    };
    const common = { kind: 'always', watches: judgedKinds, hearsAdversaries: true } as const;
    return roles.length === 0 ? [] : [{ ...common, name: nameLaw(id), start: () => start(id), observe }];
  });
}

function watchLaws(protocol: LawfulProtocol, setting: LawSetting): LawWatch | undefined {
  if (readLaws(setting) === 'off') return undefined;
  const judge = new LawJudge(protocol, setting);
  const firstViolations = new Map<LawId, LawCheck>();
  let isAsynchronous = false;

  const isWarned = ({ law, role }: LawCheck): boolean =>
    alwaysWarned.has(law) && !isWaived(law, protocol) && !findFailingRoles(law, protocol, setting).includes(role);
  const toWarning = (check: LawCheck): LawWarning => ({
    name: nameLaw(check.law),
    because: `${check.violation}. ${describeRemedy(check, protocol, setting)}`,
  });
  return {
    observe(observation) {
      for (const check of judge.observe(observation)) {
        isAsynchronous ||= check.law === 'staleness' && !check.supportsLaw;
        if (check.violation === undefined || firstViolations.has(check.law) || !isWarned(check)) continue;
        firstViolations.set(check.law, check);
      }
    },
    // An asynchronous learner may rightly train twice from one model, so `repeat` does not warn there.
    listWarnings: () =>
      [...firstViolations.values()].filter((check) => check.law !== 'repeat' || !isAsynchronous).map(toWarning),
  };
}

/** The laws of one protocol of `learning`. */
export function makeLaws(protocol: LawfulProtocol): ProtocolLaws {
  return {
    key: 'laws',
    // The law `everyone` can be broken only without faults, so the learning runs judge it.
    valueWhileLearning: () => `{${protocol.learners}: [everyone]}`,
    names: lawIds.map(nameLaw),
    watches: judgedKinds,
    listProperties: (setting) => listProperties(protocol, setting),
    watch: (setting) => watchLaws(protocol, setting),
    watchContents: (setting) => watchContents(protocol, setting, (id) => findFailingRoles(id, protocol, setting)),
    learn: (runs, setting) => learnLaws(runs, protocol, setting),
  };
}
