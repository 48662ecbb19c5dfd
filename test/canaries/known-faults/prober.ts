/** Gives random inputs to two parts that the market rests on: the virtual machine, and the count of a quorum. */
import { defineRole, observe, type IssuedCommand } from '../../../src/authoring/actors/define.ts';
import { choose, seedKey } from '../../../src/kernel/draws.ts';
import { assembled } from '../../../src/protocols/market/vm/assembler.ts';
import { scalar } from '../../../src/protocols/market/vm/tensors.ts';
import { chartOf } from '../stage.ts';
import { Luck } from './luck.ts';
import type { Parts } from './parts.ts';
import { partsWith } from './plants.ts';
import { knownFaultsProtocol, optionsOf, type Options } from './protocol.ts';

type Context = { readonly options: Options; readonly done: number };

const instructions = [
  'push 1',
  'push 300',
  'dup',
  'over',
  'swap',
  'pop',
  'add',
  'mul',
  'neg',
  'iota',
  'sum all',
  'store x',
  'load x',
];

function runProgram({ execute }: Parts, luck: Luck): IssuedCommand {
  const lines = Array.from({ length: 1 + luck.below('length', 12) }, (_, line) =>
    luck.pick(`line ${line}`, instructions),
  );
  const limit = luck.below('limit', 1 << (8 + luck.below('bits of the limit', 12)));
  const { gas } = execute(assembled(['push 2', 'store x', ...lines].join('\n')), [scalar(3), scalar(5)], limit);
  return observe('program-run', { gas, limit });
}

/** Validators of nearly equal power, of which about two thirds vote: sums then lie near the quorum. */
function countVotes({ isQuorum }: Parts, luck: Luck): IssuedCommand {
  const [count, unit] = [luck.pick('validators', [4, 6, 9, 12]), luck.pick('unit of power', [1, 256, 65_536])];
  const powers = Array.from({ length: count }, (_, index) => unit * (0x100_0000 + luck.below(`power ${index}`, 8)));
  const set = { epoch: 0, leaders: [], members: powers.map((power) => ({ account: '', node: '', key: '', power })) };
  const signers = Array.from({ length: Math.ceil((2 * count) / 3) }, (_, index) => index);
  return observe('votes-counted', {
    powers,
    signers,
    forwards: isQuorum(set, signers),
    backwards: isQuorum(set, signers.toReversed()),
  });
}

export default defineRole({
  name: 'prober',
  about: 'Runs random programs, and counts random votes.',
  protocols: [knownFaultsProtocol],
  knows: [],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ options: optionsOf(input), done: 0 }),
    hear: (_, { type }) => (type === 'restored' ? { commands: [observe('part-tried', {})] } : {}),
    tick: {
      everyMs: 50,
      act({ options, done }, { dice }) {
        const [parts, luck] = [partsWith(options.planted), new Luck(seedKey(choose(dice, 'probe', 0x7fff_ffff), 0))];
        return { context: { done: done + 1 }, commands: [runProgram(parts, luck), countVotes(parts, luck)] };
      },
    },
    done: ({ options, done }) => done >= options.probes,
  }),
});
