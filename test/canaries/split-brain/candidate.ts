/**
 * Split brain: a candidate that hears no objection leads, and so does another one on the other side of a cut.
 *
 * A leader needs the votes of a majority. With the bug, silence counts as consent.
 */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { uniform } from '../../../src/kernel/draws.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, nodesOf, sometimes, switchOf } from '../stage.ts';

const oneLeader = always(
  'one candidate leads a term',
  ['term-led'],
  () => ({ leaders: {} as Record<string, string> }),
  (state, observation) => {
    const term = `term ${String(observation.data['term'])}`;
    const leader = (state.leaders[term] ??= observation.node);
    if (leader === observation.node) return satisfied;
    return violated(
      `${leader} and ${observation.node} lead ${term}`,
      factOf(observation, `${observation.node} leads ${term}`),
    );
  },
);

const candidacyProtocol = defineProtocol({
  name: 'candidacy',
  about: 'Candidates ask each other for votes.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'none: votes are not stored', byzantine: 'none' },
  messages: [
    defineMessage('VoteAsked', { term: CountSchema }, ['term']),
    defineMessage('VoteGiven', { term: CountSchema }, ['term']),
    defineMessage('TermLed', { term: CountSchema, beat: CountSchema }, ['term', 'beat']),
  ],
  records: { 'term-led': 'a candidate leads a term' },
  section: switchOf('candidacy', 'Candidates for the lead.'),
  invariants: [oneLeader],
  phrases: [sometimes('somebody leads', 'term-led')],
  measures: [],
});

type Context = {
  readonly self: NodeId;
  readonly others: readonly NodeId[];
  readonly planted: boolean;
  readonly term: number;
  readonly votes: number;
  readonly standing: string;
  readonly silentTicks: number;
  readonly beats: number;
};

const beatsMax = 60;

const toAll = (others: readonly NodeId[], message: { kind: string; term: number; beat?: number }) =>
  others.map((node) => send(node, message as { kind: string; term: number }));

export default defineRole({
  name: 'candidate',
  about: 'Leads when enough others want it to.',
  protocols: [candidacyProtocol],
  knows: ['candidate'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({
      self: input.self,
      others: nodesOf(input, 'candidate').filter((node) => node !== input.self),
      planted: isPlanted(input, 'candidacy'),
      term: 0,
      votes: 0,
      standing: 'follower',
      silentTicks: 0,
      beats: 0,
    }),
    hear({ others, term, votes, standing }, { type, from, message }) {
      const heard = message?.['term'] ?? 0;
      if (type === 'VoteAsked' && heard > term) {
        const vote = send(from, { kind: 'VoteGiven', term: heard });
        return { context: { term: heard, standing: 'follower', silentTicks: 0 }, commands: [vote] };
      }
      if (type === 'TermLed' && heard >= term) {
        return { context: { term: heard, standing: 'follower', silentTicks: 0 } };
      }
      if (type !== 'VoteGiven' || heard !== term || standing !== 'candidate') return {};
      // Its own vote is one of them.
      const isMajority = (votes + 2) * 2 > others.length + 1;
      return {
        context: { votes: votes + 1, ...(isMajority ? { standing: 'leader' } : {}) },
        commands: isMajority
          ? [observe('term-led', { term }), ...toAll(others, { kind: 'TermLed', term, beat: 0 })]
          : [],
      };
    },
    tick: {
      everyMs: 200,
      act({ others, planted, term, standing, silentTicks, beats }, event) {
        if (standing === 'leader') {
          return { context: { beats: beats + 1 }, commands: toAll(others, { kind: 'TermLed', term, beat: beats + 1 }) };
        }
        const isSilent = silentTicks > 3 + 4 * uniform(event.dice, 'patience');
        if (!isSilent) return { context: { silentTicks: silentTicks + 1, beats: beats + 1 } };
        if (planted && standing === 'candidate') {
          const told = toAll(others, { kind: 'TermLed', term, beat: 0 });
          return {
            context: { standing: 'leader', silentTicks: 0 },
            commands: [observe('term-led', { term }), ...told],
          };
        }
        return {
          context: { term: term + 1, votes: 0, standing: 'candidate', silentTicks: 0, beats: beats + 1 },
          commands: toAll(others, { kind: 'VoteAsked', term: term + 1 }),
        };
      },
    },
    done: ({ beats }) => beats >= beatsMax,
  }),
});
