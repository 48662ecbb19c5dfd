/**
 * Stale read after a restart: the mirror has every write on its disk, and opens with an older snapshot of it.
 *
 * Each write is acknowledged when its record is saved; a full snapshot is saved every fifth write.
 * A mirror that starts reads snapshot and records. With the bug, it reads only the snapshot.
 */
import { defineRole, observe, save, send } from '../../../src/authoring/actors/define.ts';
import { defineProtocol } from '../../../src/authoring/protocols/define.ts';
import { CountSchema, defineMessage } from '../../../src/authoring/protocols/message-definitions.ts';
import type { NodeId } from '../../../src/kernel/ids.ts';
import { factOf, irrelevant, satisfied, violated } from '../../../src/kernel/properties.ts';
import { always, chartOf, isPlanted, sometimes, switchOf } from '../stage.ts';

const freshReads = always(
  'a read is as new as the last acknowledged write',
  ['write-acknowledged', 'value-read'],
  () => ({ newest: 0 }),
  (state, observation) => {
    const version = Number(observation.data['version']);
    if (observation.kind === 'write-acknowledged') {
      state.newest = Math.max(state.newest, version);
      return irrelevant;
    }
    if (version >= state.newest) return satisfied;
    return violated(
      `version ${version} was read after version ${state.newest} was acknowledged`,
      factOf(observation, `read ${version}`),
    );
  },
);

export const mirrorProtocol = defineProtocol({
  name: 'mirror',
  about: 'A reader writes versions and reads them back.',
  version: 1,
  transport: 'stream',
  tolerates: { crash: 'of the mirror, which restarts', byzantine: 'none' },
  messages: [
    defineMessage('VersionPut', { version: CountSchema }, ['version']),
    defineMessage('VersionKept', { version: CountSchema }, ['version']),
    defineMessage('VersionAsked', { question: CountSchema }, ['question']),
    defineMessage('VersionTold', { question: CountSchema, version: CountSchema }, ['question']),
  ],
  records: {
    'write-acknowledged': 'a writer knows that its write is kept',
    'value-read': 'a reader was told a version',
    'mirror-restarted': 'the mirror opened again',
  },
  section: switchOf('mirror', 'A mirror of versions.'),
  invariants: [freshReads],
  phrases: [sometimes('the mirror restarted', 'mirror-restarted')],
  measures: [],
});

type Context = {
  readonly planted: boolean;
  readonly restarted: boolean;
  readonly version: number;
  readonly writer: NodeId;
};

const picturedEvery = 5;

export default defineRole({
  name: 'mirror',
  about: 'Keeps the newest version.',
  protocols: [mirrorProtocol],
  knows: [],
  tasks: [],
  machine: chartOf<Context>({
    start: (input) => ({
      planted: isPlanted(input, 'mirror'),
      restarted: input.incarnation > 0,
      version: 0,
      writer: '',
    }),
    hear({ planted, restarted, version, writer }, { type, from, message, records, ticket }) {
      switch (type) {
        case 'restored': {
          const [picture, newest] = ['picture', 'newest'].map((key) => Number(records[key] ?? 0)) as [number, number];
          const opened = planted ? picture : Math.max(picture, newest);
          return {
            context: { version: opened },
            commands: restarted ? [observe('mirror-restarted', { version: opened })] : [],
          };
        }
        case 'VersionPut': {
          const put = message['version']!;
          const picture = put % picturedEvery === 0 ? [save('picture', put)] : [];
          return {
            context: { version: Math.max(version, put), writer: from },
            commands: [...picture, save('newest', put, String(put))],
          };
        }
        case 'saved':
          return ticket === '' ? {} : { commands: [send(writer, { kind: 'VersionKept', version: Number(ticket) })] };
        case 'VersionAsked':
          return { commands: [send(from, { kind: 'VersionTold', question: message['question']!, version })] };
        default:
          return {};
      }
    },
  }),
});
