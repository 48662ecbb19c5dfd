/** What a hunt of a Flower project learns from its run without faults. */
import type {
  Adjustment,
  BaselineLearner,
  LearnedSettings,
  ObservedBaseline,
  ObservedRun,
} from '../../authoring/actors/baseline-learner.ts';
import { observing } from '../../kernel/properties.ts';
import { counted } from '../../kernel/text/plain-words.ts';
import { dimensions, writeQuantity } from '../../kernel/text/units.ts';
import { microsPerMs, microsPerSecond, type Micros } from '../../kernel/time.ts';
import { flowerInvariants } from '../../protocols/flower/invariants.ts';
import type { FlowerData } from '../../protocols/flower/observations.ts';
import { flowerOptionsOf, type FlowerOptions } from '../../protocols/flower/options.ts';
import { probedRules, type Baseline } from '../../protocols/flower/rules.ts';
import { aimAtSampledNodes } from './sampled-nodes.ts';

const { isKind } = observing<FlowerData>();

/** Devices differ in speed, so an app's wait must be this many times the usual time of a client. */
const waitFactor = 4;
/** A run is made again only for a client time of at most this share of the last one. */
const fittedShareMax = 0.7;
const minuteUs = 60 * microsPerSecond;

/** A hunt states this limit, because a scenario with roles of its own does not get the defaults of a project. */
const stallSettings = { 'limits.stalledAfter': 'certain' };

const writeDuration = (us: Micros): string => writeQuantity(us, dimensions.duration);

function listData<Kind extends keyof FlowerData>({ observations }: ObservedRun, kind: Kind): FlowerData[Kind][] {
  return observations.flatMap((one) => (isKind(one, kind) ? [one.data] : []));
}

/** Shortens the clients' virtual time, which is only an assumption, for an app that does not wait that long. */
function fitClientTime(run: ObservedRun): Adjustment | undefined {
  const [patience] = listData(run, 'flower-patience');
  if (patience === undefined || ['flower.clientTime', 'flower.ttl', 'device'].some(run.isWritten)) return undefined;

  const { waitUs, missed } = patience;
  const { clientTime, baseline } = flowerOptionsOf(run.sections);
  // A single run is repeated only if it lost replies, and its faults cannot be the reason.
  const hasFaults = run.observations.some(({ kind }) => kind === 'world-fault-hit');
  if (baseline !== true && (missed === 0 || (hasFaults && waitUs >= clientTime))) return undefined;

  const fittedUs = Math.max(1, Math.floor(waitUs / waitFactor / microsPerMs)) * microsPerMs;
  if (fittedUs > fittedShareMax * clientTime) return undefined;

  const fitted = writeDuration(fittedUs);
  const assumed = writeDuration(clientTime);
  const note = `The app does not wait for clients of ${assumed}, so it runs again with flower.clientTime=${fitted}.`;
  return { settings: { 'flower.clientTime': fitted }, notes: [note] };
}

/** Faults prolong a run, so their window is longer than the run without them. */
function fitChaos({ virtualUs, virtualTimeMaxUs, isWritten }: ObservedBaseline, rounds: number): Adjustment {
  const length = `${counted(rounds, 'round')} took ${Math.ceil(virtualUs / microsPerSecond)} s of virtual time`;
  if (isWritten('chaos.until')) return { settings: {}, notes: [`${length}.`] };

  const minutes = Math.ceil((1.25 * virtualUs) / minuteUs) + (virtualUs < minuteUs / 2 ? 0 : 1);
  const until = writeDuration(Math.min(minutes * minuteUs, virtualTimeMaxUs));
  // The user's own `chaos` keeps the default window of 3m, which its durations may need, and gets no `singles`.
  if (isWritten('chaos') && minutes <= 3) return { settings: {}, notes: [`${length}, and faults end after 3m.`] };

  const settings = { 'chaos.until': until, ...(!isWritten('chaos') && { 'chaos.singles': true }) };
  return { settings, notes: [`${length}, so faults end after ${until}.`] };
}

/** With `serverRestarts`, a hunt kills the server and the clients, often while the server saves. */
function planServerKills(run: ObservedBaseline): Adjustment {
  if (flowerOptionsOf(run.sections).serverRestarts !== true || run.isWritten('chaos.atOnce')) {
    return { settings: {}, notes: [] };
  }

  const saves = listData(run, 'flower-saving').length;
  const settings = {
    'chaos.atOnce': { superlink: 'all', supernode: 'all' },
    'chaos.kinds': ['kill'],
    ...(saves > 0 && { 'chaos.at': ['flower-saving'] }),
  };
  return { settings, notes: [`Faults kill the server and the clients. The server made ${counted(saves, 'save')}.`] };
}

function describeLaw({
  of: [name],
  keep = 0,
  rate = 1,
  momentum,
  noise,
}: NonNullable<Baseline['aggregation']>): string {
  if (noise !== undefined) return `noise of the scale ${noise.scale} grows as replies get fewer`;
  if (name === undefined) return 'no known function fits, so only: a round without replies does not reset the model';

  const terms = [
    ...(keep === 0 ? [] : [keep === 1 ? 'model' : `${keep} × model`]),
    rate === 1 ? name : `${rate} × ${name}`,
    ...(momentum === undefined ? [] : [`${momentum} × last step`]),
  ];
  return `next model = ${terms.join(' + ').replace('+ -', '− ')}`;
}

function describeRules(baseline: Baseline, method: string, { rules = {}, serverRestarts }: FlowerOptions): string[] {
  const { replies, aggregation, order, rejoin, recovery, resume } = baseline;
  const whyNoModel = replies === undefined ? 'no shared model is seen to follow from replies' : undefined;
  const hasLaw = aggregation !== undefined || rules.aggregation === false;
  const whyNoLaw = whyNoModel ?? (hasLaw ? undefined : 'rounds take replies to earlier models, or send only changes');
  const whyNoOrder =
    replies === 1 ? 'a round has only one reply' : 'the strategy is sequential, selects replies, or cannot be replayed';
  const lines = [
    ['aggregation', aggregation && describeLaw(aggregation), whyNoLaw],
    ['order', order && 'the order of replies does not matter', whyNoModel ?? whyNoOrder],
    ['rejoin', rejoin && `a node that returns is asked within ${rejoin.within} rounds`, 'too few rounds ask each node'],
    [
      'recovery',
      recovery && `once all nodes reply, the model ${recovery.rest ? 'nears its place of rest' : 'moves'} again`,
      whyNoLaw ?? 'it needs two rounds or more, which all move the model',
    ],
    [
      'resume',
      resume && `after restarts, the last model still has ${resume.rounds} rounds of training`,
      whyNoLaw ?? 'it needs two rounds or more, which all move the model without noise',
    ],
  ] as const;
  const shown = lines.filter(([rule]) => rule !== 'resume' || serverRestarts === true);
  return [
    `Rules${method === '' ? '' : ` for ${method}`}; --set flower.rules.NAME=false turns one off:`,
    ...shown.map(([rule, law, reason]) => {
      const words = rules[rule] === false ? 'turned off' : (law ?? `does not apply: ${reason}`);
      return `  ${rule.padEnd(12)} ${words}`;
    }),
  ];
}

function describeProbes({ answers }: FlowerData['flower-probed']): string[] {
  const lines = probedRules.map((rule) => {
    const words = answers.find((answer) => answer.rule === rule)?.words ?? 'turned off';
    return `  ${rule.padEnd(12)} ${words}`;
  });
  const warnings = answers.flatMap((answer) => answer.warnings.map((words) => `Warning (${answer.rule}): ${words}`));
  return ["Probes of the app's own functions, which are turned off in the same way:", ...lines, ...warnings];
}

function learnRules(run: ObservedBaseline): Adjustment {
  const [learned] = listData(run, 'flower-learned');
  const [probed] = listData(run, 'flower-probed');
  const tell = (note: string): Adjustment => ({ settings: {}, notes: [note] });
  if (run.isWritten('flower.baseline')) return tell('Learning is judged by what flower.baseline states.');
  if (run.isWritten('wrap')) return tell('Learning is not judged, since a strategy may rightly resist adversaries.');
  if (learned === undefined) return tell('Learning is not judged, since the ServerApp did not return.');

  // If clients keep no state, fading updates mean a falling learning rate. A sound model then stops where faults left it.
  const mayRestAnywhere = learned.hasFadingUpdates && listData(run, 'flower-state-kept').length === 0;
  const baseline = {
    ...learned.baseline,
    ...probed?.laws,
    ...(mayRestAnywhere && learned.baseline.recovery && { recovery: {} }),
  };
  const options = flowerOptionsOf(run.sections);
  const notes = describeRules(baseline, learned.method, options);
  if (probed !== undefined) notes.push(...describeProbes(probed));
  // An app may only evaluate or query, so this is no failure.
  if (options.rules?.movement !== false && !listData(run, 'flower-judged').some(({ rule }) => rule === 'movement')) {
    notes.push('Warning: no training of floating-point weights was seen, so it is unknown whether a model moves.');
  }
  return { settings: { 'flower.baseline': { ...baseline, seed: options.seed } }, notes };
}

/**
 * Lets some runs differ from the baseline run in more than their faults, and aims faults at the nodes that take part.
 */
function widenHunt(run: ObservedBaseline): Adjustment {
  const aim = aimAtSampledNodes(run);
  return { settings: { ...aim.settings, vary: ['flower.seed', 'flower.order'] }, notes: aim.notes };
}

function learn(run: ObservedBaseline): LearnedSettings | 'failed' {
  // The user's own expectations may need the faults.
  const isImplied = (property: string): boolean => flowerInvariants.some(({ name }) => name === property);
  if (run.failed.some((property) => property === '' || isImplied(property))) return 'failed';

  const rounds = listData(run, 'flower-round-opened').map(({ round }) => round);
  const chaos = fitChaos(run, rounds.length);
  const rules = learnRules(run);
  const kills = planServerKills(run);
  const widened = widenHunt(run);
  return {
    settings: { ...chaos.settings, ...kills.settings, ...widened.settings, ...stallSettings },
    criteria: { ...rules.settings, 'flower.knownFailures': true },
    notes: [...chaos.notes, ...kills.notes, ...widened.notes, ...rules.notes],
    rounds,
  };
}

/** See `SystemDefinition.baseline`. */
export const flowerLearner: BaselineLearner = {
  settings: { 'flower.baseline': true, 'flower.probes': true, ...stallSettings },
  watches: [
    'flower-patience',
    'flower-learned',
    'flower-probed',
    'flower-judged',
    'flower-state-kept',
    'flower-saving',
    'flower-round-opened',
    'flower-node-started',
    'flower-pulled',
    'world-fault-hit',
  ],
  adjust: fitClientTime,
  learn,
};
