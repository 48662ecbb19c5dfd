/** Reads the total, thinks for a moment, writes it back one higher; five times. See till.ts. */
import { defineRole, send, type IssuedCommand } from '../../../src/authoring/actors/define.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { tillProtocol } from './till.ts';

type Context = { readonly till: string; readonly attempt: number; readonly added: number };

const additions = 5;
const ask = (till: string, attempt: number): IssuedCommand => send(till, { kind: 'TotalAsked', attempt });

export default defineRole({
  name: 'adder',
  about: 'Adds one, five times.',
  protocols: [tillProtocol],
  knows: ['till'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ till: nodesOf(input, 'till')[0]!, attempt: 0, added: 0 }),
    hear({ till, attempt, added }, { type, from, message }) {
      if (message?.['attempt'] !== attempt) return {};
      if (type === 'TotalTold') {
        return {
          commands: [
            send(from, { kind: 'TotalWritten', attempt, seen: message['total']!, total: message['total']! + 1 }),
          ],
        };
      }
      if (type !== 'WriteAnswered') return {};
      const more = added + message['accepted']!;
      return {
        context: { added: more, attempt: attempt + 1 },
        commands: more < additions ? [ask(till, attempt + 1)] : [],
      };
    },
    // The first question, and again where an answer did not come.
    tick: {
      everyMs: 900,
      act: ({ till, attempt }) => ({ context: { attempt: attempt + 1 }, commands: [ask(till, attempt + 1)] }),
    },
    done: ({ added }) => added >= additions,
  }),
});
