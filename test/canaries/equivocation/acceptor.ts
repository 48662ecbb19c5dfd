/**
 * Equivocation accepted: a proposer that exists twice tells one acceptor this and another one that.
 *
 * Acceptors tell each other what they were told, and accept what a majority of them heard. With the bug, each
 * accepts what it was told first.
 */
import { defineRole, observe, send, type IssuedCommand } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, nodesOf, sometimes, switchOf } from '../stage.ts';

const agreement = always(
  'acceptors accept one value a round',
  ['value-accepted'],
  () => ({ values: {} as Record<string, number> }),
  (state, observation) => {
    const { round, value } = observation.data as { round: number; value: number };
    const accepted = (state.values[`round ${round}`] ??= value);
    if (accepted === value) return satisfied;
    return violated(
      `round ${round} has the values ${accepted} and ${value}`,
      factOf(observation, `${observation.node} accepted ${value}`),
    );
  },
);

export const proposalProtocol = defineProtocol({
  name: 'proposals',
  about: 'A proposer proposes a value a round, and acceptors accept it.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'none', byzantine: 'the proposer: a majority of acceptors hears one value', liars: ['proposer'] },
  messages: [
    defineMessage('ValueProposed', { round: CountSchema, value: CountSchema }, ['round']),
    defineMessage('ValueEchoed', { round: CountSchema, value: CountSchema }, ['round']),
  ],
  records: { 'value-accepted': 'an acceptor accepted a value' },
  section: switchOf('proposals', 'Values that are proposed.'),
  invariants: [agreement],
  phrases: [sometimes('a value was accepted', 'value-accepted')],
  measures: [],
});

/** What acceptors said of a round, by their ids. */
type Told = Readonly<Record<string, Readonly<Record<string, number>>>>;
type Context = {
  readonly self: NodeId;
  readonly others: readonly NodeId[];
  readonly planted: boolean;
  readonly told: Told;
  readonly accepted: readonly number[];
};

/** Notes what an acceptor heard in a round, and accepts what a majority heard. */
function note({ self, others, told, accepted }: Context, who: NodeId, round: number, value: number) {
  const name = `round ${round}`;
  if (told[name]?.[who] !== undefined) return {};
  const heard = { ...told[name], [who]: value };
  const commands: IssuedCommand[] =
    who === self ? others.map((node) => send(node, { kind: 'ValueEchoed', round, value })) : [];
  const supporters = Object.values(heard).filter((one) => one === value).length;
  const isAccepted = !accepted.includes(round) && supporters * 2 > others.length + 1;
  if (isAccepted) commands.push(observe('value-accepted', { round, value }));
  return {
    context: { told: { ...told, [name]: heard }, accepted: isAccepted ? [...accepted, round] : accepted },
    commands,
  };
}

export default defineRole({
  name: 'acceptor',
  about: 'Accepts a value a round.',
  protocols: [proposalProtocol],
  knows: ['acceptor'],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({
      self: input.self,
      others: nodesOf(input, 'acceptor').filter((node) => node !== input.self),
      planted: isPlanted(input, 'proposals'),
      told: {},
      accepted: [],
    }),
    hear(context, { type, from, message }) {
      if (type === 'ValueEchoed') {
        return context.planted ? {} : note(context, from, message['round']!, message['value']!);
      }
      if (type !== 'ValueProposed') return {};
      const [round, value] = [message['round']!, message['value']!];
      if (!context.planted) return note(context, context.self, round, value);
      if (context.accepted.includes(round)) return {};
      return {
        context: { accepted: [...context.accepted, round] },
        commands: [observe('value-accepted', { round, value })],
      };
    },
  }),
});
