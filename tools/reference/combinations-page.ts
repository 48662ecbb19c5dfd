/** Writes docs/reference/combinations.md. */
import { systems } from '../../src/actors/systems.ts';
import { createRegistry } from '../../src/scenario/registry.ts';
import { featureNames, features, pairRefusals } from './features.ts';
import { labelOf, learningOptions, refusals, ways } from './learning-options.ts';

const row = (cells: readonly string[]): string => `| ${cells.join(' | ')} |`;
const table = (heads: readonly string[], rows: readonly string[][]): string =>
  [row(heads), `|${'---|'.repeat(heads.length)}`, ...rows.map(row)].join('\n');

function optionsTable(): string {
  const groups = Map.groupBy(learningOptions, (option) => `${option.key} ${option.ways.join()}`);
  return table(
    ['key', 'values', ...ways.map(labelOf)],
    [...groups.values()].map((options) => {
      const { key, ways: taking } = options[0]!;
      const values = options.map(({ name }) => (name === key ? 'any' : labelOf(name)));
      return [labelOf(key), values.join(', '), ...ways.map((way) => (taking.includes(way) ? 'yes' : ''))];
    }),
  );
}

const refusalRows = refusals.map(({ one, other, reason, remedy }) => [one.label, other.label, reason, remedy]);

const featureRows = featureNames.map((name) => [name, features[name].join(', ')]);
const pairRefusalRows = pairRefusals.map(({ label, reason, remedy, run = '', deploy = '' }) => [
  ...label,
  reason,
  remedy,
  run,
  deploy,
]);

function timeoutsTable(): string {
  const rows = [...createRegistry(systems).sections].flatMap(([section, { timeouts = [] }]) => {
    const keysOf = (some: typeof timeouts): string => [...new Set(some.map(({ key }) => `\`${key}\``))].join(', ');
    const checked = ['warning', 'refusal'].map((how) =>
      keysOf(timeouts.filter(({ ifTooShort }) => ifTooShort === how)),
    );
    return timeouts.length === 0 ? [] : [[`\`${section}\``, keysOf(timeouts), ...checked]];
  });
  return table(['section', 'raised unless stated', 'warning if too short', 'refused if too short'], rows);
}

export const combinationsPage = (): string => `# Combinations of options

<!-- \`npm run reference\` writes this page from learning-options.ts and features.ts in tools/reference. -->

Any two options of a [way of training](../learning/ways-of-training.md) work together, unless [the pair is refused](#refused-pairs) before the run.
\`npm test -- test/ml/pairs\` tries every pair on a model with [each kind of tensor](topics/training-data.md#kinds-of-tensor):

- All weights are finite, and trained tensors move.
- Frozen tensors stay bit for bit, variances stay positive, and counters are whole.
- The mean weighs updates by their samples. Under other rules, \`preAggregate\`, \`dp-fedavg\`, \`asynchronous\` and
  \`gossip-averaging\`, samples give no weight.

## Options of each section

${optionsTable()}

The other three sections also take \`consent\`, and \`privacy\` with \`dp-sgd\`. The test does not pair those there.

## Refused pairs

${table(['option', 'with', 'because', 'instead'], refusalRows)}

A [rule](../learning/robust-learning.md) is also refused where it gets too few updates for \`byzantine\`.

## Data at sites

Rounds, FedBuff, the swarm and gossip averaging take [\`dataset: sites\`](../learning/data.md#data-that-stay-at-their-sites).

| option | with sites |
|---|---|
| \`fltrust\` | is refused: aggregators have no data |
| \`clientTest\` | is refused: \`heldOut\` in a site's policy does that |
| \`partition\`, \`testData\`, and keys that \`sites\` replaces, such as \`features\` | have no effect, with a warning |
| \`scaffold\` | takes the share of sites that are asked for the share of samples, with a warning |
| the adversary \`label-flip\` | fails to train where the trainer reads the data |
| the adversary \`backdoor\` | is refused: it needs rows that Orrery deals and holds out |
| the adversary \`curious\` | measures nothing: it compares with the shards that it dealt |

## Features of a network

${table(['feature', 'values'], featureRows)}

Without faults, any two of these give the result of the plain run, unless the next table has the pair.
\`npm test -- --all test/scenario/pairs\` tries them all, except that a system that can be deployed runs in only one of
\`memory\` and \`tcp\`, which the seed chooses. The result of a training is its model, bit for bit. Where the model depends on
timing or on secret draws (asynchronous, gossip averaging, data leases), it is that all rounds end in time.

${table(['feature', 'with', 'the message says', 'instead', '`run`', '`deploy`'], pairRefusalRows)}

## Time-outs that follow from a carrier

A key is [raised](../guides/machines.md#time-outs) only where the messages that it waits for are carried, or cross a [slow line](topics/sites.md#time-outs). Only a carrier refuses one.

${timeoutsTable()}

## Programs

| with a [program](../guides/programs.md), this is refused | because | instead |
|---|---|---|
| the worlds \`memory\` and \`tcp\`, \`node\`, \`deploy\`, \`soak\` | its machine exists only in the simulator | start it with plain Node |
| \`check\` | its states cannot be compared, nor its random numbers enumerated | \`hunt --search guided\` |
| \`hunt --queue\` | workers may have other packages or another Node | give each machine its own \`--seeds\` |
| \`hunt --mutate\` | it has no chart, and so no \`--coverage\` either | plant a bug in a copy |
| \`wrap\` | adversaries work on a role's messages and state | give the misbehaving nodes another program or \`env\` |
| \`carry\` | it expects the timing and resets of direct TCP | use \`network\` and \`link\` faults |
| a role that a test gives under its name | its options and bundle belong to the run | set its \`program\` |
| the simulator in a web page | a browser has no Node | use \`orrery ui\` |
`;
