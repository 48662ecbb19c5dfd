/** Asks twelve questions, one after another. See desk.ts. */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, isPlanted, nodesOf } from '../stage.ts';
import { deskProtocol } from './desk.ts';

type Context = {
  readonly planted: boolean;
  readonly desk: string;
  readonly question: number;
  readonly tries: number;
  readonly ticks: number;
};

const questions = 12;
const copiesMax = 64;

/** Whether a well-behaved caller asks now: at the first ticks, and then every tenth. */
const isDue = (ticks: number): boolean => ticks < 3 || ticks % 10 === 0;

export default defineRole({
  name: 'caller',
  about: 'Asks until it is answered.',
  protocols: [deskProtocol],
  knows: ['desk'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({
      planted: isPlanted(input, 'desk'),
      desk: nodesOf(input, 'desk')[0]!,
      question: 1,
      tries: 0,
      ticks: 0,
    }),
    hear: ({ question }, { type, message }) =>
      type === 'QuestionAnswered' && message['question'] === question
        ? { context: { question: question + 1, tries: 0, ticks: 0 } }
        : {},
    tick: {
      everyMs: 250,
      act({ planted, desk, question, tries, ticks }) {
        if (!planted && !isDue(ticks)) return { context: { ticks: ticks + 1 } };
        const copies = planted ? Math.min(copiesMax, 1 << Math.min(tries, 10)) : 1;
        const asked = Array.from({ length: copies }, (_, copy) =>
          send(desk, { kind: 'QuestionAsked', question, copy }),
        );
        const told = [
          observe('question-asked', { question, copies }),
          ...(tries > 0 ? [observe('question-repeated', { question })] : []),
        ];
        return { context: { tries: tries + 1, ticks: ticks + 1 }, commands: [...told, ...asked] };
      },
    },
    done: ({ question }) => question > questions,
  }),
});
