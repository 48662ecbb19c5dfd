/**
 * Unbounded retry: a caller that is not answered asks twice as often each time, and overloads the desk.
 *
 * A caller repeats a question a few times at most and then comes back later. With the bug, each repetition
 * doubles, so that a desk that was away for two seconds comes back to thousands of questions.
 */
import { defineRole, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import { factOf, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, sometimes, switchOf } from '../stage.ts';

const timesMax = 40;

const bounded = always(
  'a question is asked forty times at most',
  ['question-asked'],
  () => ({ times: {} as Record<string, number> }),
  (state, observation) => {
    const { question, copies } = observation.data as { question: number; copies: number };
    const name = `question ${question} of ${observation.node}`;
    state.times[name] = (state.times[name] ?? 0) + copies;
    if (state.times[name] <= timesMax) return satisfied;
    return violated(`${name} was asked ${state.times[name]} times`, factOf(observation, `${copies} copies at once`));
  },
);

export const deskProtocol = defineProtocol({
  name: 'desk',
  about: 'Callers ask a desk.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'none', byzantine: 'none' },
  messages: [
    defineMessage('QuestionAsked', { question: CountSchema, copy: CountSchema }, ['question', 'copy']),
    defineMessage('QuestionAnswered', { question: CountSchema }, ['question']),
  ],
  records: { 'question-asked': 'a caller asked, so many copies at once', 'question-repeated': 'a caller asked again' },
  section: switchOf('desk', 'A desk that answers.'),
  invariants: [bounded],
  phrases: [sometimes('a question was repeated', 'question-repeated')],
  measures: [],
});

export default defineRole({
  name: 'desk',
  about: 'Answers questions.',
  protocols: [deskProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<object>({
    start: () => ({}),
    hear: (_, { type, from, message }) =>
      type === 'QuestionAsked'
        ? { commands: [send(from, { kind: 'QuestionAnswered', question: message['question']! })] }
        : {},
  }),
});
