/** Writes a version, reads it back, twenty times. See mirror.ts. */
import { defineRole, observe, send } from '../../../src/authoring/actors/define.ts';
import { chartOf, nodesOf } from '../stage.ts';
import { mirrorProtocol } from './mirror.ts';

type Context = { readonly mirror: string; readonly kept: number; readonly question: number };

const versions = 20;

export default defineRole({
  name: 'reader',
  about: 'Writes and reads.',
  protocols: [mirrorProtocol],
  knows: ['mirror'],
  tasks: [],
  concludes: true,
  machine: chartOf<Context>({
    start: (input) => ({ mirror: nodesOf(input, 'mirror')[0]!, kept: 0, question: 0 }),
    hear({ kept, question }, { type, message }) {
      if (type === 'VersionKept' && message['version'] === kept + 1) {
        return { context: { kept: kept + 1 }, commands: [observe('write-acknowledged', { version: kept + 1 })] };
      }
      if (type !== 'VersionTold' || message['question'] !== question) return {};
      return { commands: [observe('value-read', { version: message['version']! })] };
    },
    tick: {
      everyMs: 300,
      act: ({ mirror, kept, question }) => ({
        context: { question: question + 1 },
        commands: [
          send(mirror, { kind: 'VersionAsked', question: question + 1 }),
          send(mirror, { kind: 'VersionPut', version: kept + 1 }),
        ],
      }),
    },
    done: ({ kept }) => kept >= versions,
  }),
});
