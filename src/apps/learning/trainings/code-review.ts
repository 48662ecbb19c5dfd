/** What the owner of a site reads before approving submitted code. It follows from text and data alone, and runs nothing. */
import { join } from 'node:path';
import { createTwoFilesPatch, FILE_HEADERS_ONLY } from 'diff';
import * as Schema from 'effect/Schema';
import { compareText } from '../../../kernel/ids.ts';
import { counted } from '../../../kernel/text/plain-words.ts';
import { bindFigures, type SitePolicy } from '../../../ml/data/sites/site-policy.ts';
import { Model, parameterCount } from '../../../ml/models/models.ts';
import { Algorithm, hasFunction } from '../../../ml/strategies/algorithm.ts';
import { noisesMetrics, sharesMetrics } from '../../../protocols/learning/training/site-metrics.ts';
import { readNodeFile, writeNodeFile } from '../node/node-files.ts';
import { digestOfCode, writeCode, type SubmittedCode } from './submitted-code.ts';

const ApprovedCode = Schema.Struct({
  format: Schema.Literal(1),
  files: Schema.Record(Schema.String, Schema.String),
  scenario: Schema.optionalKey(Schema.String),
});

/** A training's code, and its scenario as YAML. */
type Reviewed = { readonly code: SubmittedCode; readonly scenario: string };

const approvedPathIn = (nodeFolder: string): string => join(nodeFolder, 'trainings', 'approved-code.json');

/** Keeps approved code, so that the next request can show what has changed. */
export function rememberApproved(nodeFolder: string, { code, scenario }: Reviewed): void {
  writeNodeFile(approvedPathIn(nodeFolder), { files: code.files, scenario });
}

/** Beyond so many changed lines, a file is shown whole, because comparing takes the square of that number. */
const changedLinesMax = 2_000;

function showFile(path: string, text: string, before: string | undefined): string[] {
  if (text === before) return [`${path} is unchanged.`];
  const options = { maxEditLength: changedLinesMax, headerOptions: FILE_HEADERS_ONLY };
  const patch = before && createTwoFilesPatch(`${path} as approved`, path, before, text, undefined, undefined, options);
  if (patch) return [`${path} has changed:`, ...patch.trimEnd().split(/\r?\n/u)];
  return [
    `${path} is ${before === undefined ? 'new' : 'rewritten'}:`,
    ...text
      .trimEnd()
      .split(/\r?\n/u)
      .map((line) => `  | ${line}`),
  ];
}

function describeFiles(nodeFolder: string, { code, scenario }: Reviewed): string[] {
  const earlier = readNodeFile(approvedPathIn(nodeFolder), ApprovedCode, 'remove this file');
  const before = new Map(Object.entries(earlier?.files ?? {}));
  const paths = Object.keys(code.files).sort(compareText);
  const { packages = [] } = code;
  return [
    `It brings ${counted(paths.length, 'file')} of code, with the digest ${digestOfCode(code)}.`,
    `A copy for your editor is in ${writeCode(nodeFolder, code)}.`,
    earlier === undefined
      ? 'You have approved no code before.'
      : `The last code that you approved had the digest ${digestOfCode(earlier)}.`,
    ...(earlier?.scenario === undefined ? [] : showFile('The scenario', scenario, earlier.scenario)),
    ...paths.flatMap((path) => showFile(path, code.files[path]!, before.get(path))),
    ...[...before.keys()].filter((path) => !paths.includes(path)).map((path) => `${path} is gone.`),
    ...(packages.length > 0 ? [`It imports these npm packages of this machine: ${packages.join(', ')}.`] : []),
  ];
}

/** The part of a prepared section that decides what leaves a site. The site holds the training to it. */
const Released = Schema.Struct({
  model: Schema.Unknown,
  strategy: Schema.optionalKey(Schema.Struct({ algorithm: Schema.optionalKey(Algorithm) })),
  secureAggregation: Schema.optionalKey(Schema.Struct({ threshold: Schema.Int })),
  privacy: Schema.optionalKey(
    Schema.Struct({ mechanism: Schema.String, epsilon: Schema.Finite, mock: Schema.optionalKey(Schema.Boolean) }),
  ),
  siteMetrics: Schema.optionalKey(Schema.Literals(['shared', 'noised', 'local'])),
});
type Released = typeof Released.Type;

function describeValues({ model, strategy }: Released): string {
  const ofModel = Schema.is(Model)(model)
    ? `the shape of the model, ${counted(parameterCount(model), 'number')}`
    : 'the shape of the model';
  const { sums = [], replies = [] } = strategy?.algorithm ?? {};
  if (replies.length > 0) return `In each round, it sends single replies of any shape and size: ${replies.join(', ')}.`;
  if (sums.length === 0) return `In each round, it sends an update in ${ofModel}.`;
  return `In each round, it sends its share of these sums: ${sums.map(({ name, shape }) => `${name} (${shape === 'model' ? ofModel : JSON.stringify(shape)})`).join('; ')}.`;
}

function describeNoise({ privacy }: Released): string {
  if (privacy === undefined || privacy.mock === true) return 'They have no noise.';
  const [unit, source] =
    privacy.mechanism === 'dp-sgd'
      ? ['each person or row', 'the training at this site adds all of it']
      : ['the site as a whole', 'each site adds a part'];
  return `They have the noise of ${privacy.mechanism}, with an ε of up to ${privacy.epsilon} for ${unit}: ${source}.`;
}

function describeFigures(section: Released, policy: SitePolicy): string {
  if (noisesMetrics(section)) return 'At the end, it sends a noised score of the model.';
  const { metrics } = bindFigures(policy, true);
  if (!sharesMetrics(section) || metrics?.length === 0) return 'It sends no figures, such as a loss.';
  const figures = metrics?.join(', ') ?? 'the loss, the accuracy and any others that the code reports';
  return `It sends these figures, with their counts of rows and without masks: ${figures}.`;
}

const failureShows = 'If the code fails on its rows, the others learn that it has failed, and nothing more.';

function describeReleases(section: unknown, policy: SitePolicy): string[] {
  if (!Schema.is(Released)(section)) return ['The training does not state what will leave this site.'];
  const masks = section.secureAggregation;
  const lines = [
    describeValues(section),
    masks === undefined
      ? "These values have no masks: other nodes see this site's own values."
      : `These values have masks: aggregators see only totals of at least ${masks.threshold} sites.`,
    describeNoise(section),
    describeFigures(section, policy),
    ...(hasFunction(section.strategy, 'local') && section.privacy === undefined ? [failureShows] : []),
  ];
  return ['This is what will leave the site:', ...lines.map((line) => `  ${line}`)];
}

/** The lines of a request for approval. `section` is what the training's summary has for this node. Throws `FolderRefused`. */
export function describeCode(nodeFolder: string, reviewed: Reviewed, section: unknown, policy: SitePolicy): string[] {
  return [
    ...describeFiles(nodeFolder, reviewed),
    ...describeReleases(section, policy),
    'Your approval is the only guard. Orrery is no sandbox: approved code can read and send whatever this node can.',
  ];
}
