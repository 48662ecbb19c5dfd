/** Silence: a worker joins and sends heartbeats, but never an update. To the committee, it looks like a slow worker. */
import { defineAdversary } from '../../../authoring/actors/adversaries/define.ts';

const keptBack: ReadonlySet<string> = new Set(['UpdateSubmitted', 'UpdateClaimed']);

export const silence = defineAdversary<null>({
  name: 'silence',
  about: 'Joins and sends heartbeats, but no update.',
  roles: ['worker'],
  tap: 'own',
  overhears: [],
  copies: 1,
  needsNoData: true,
  reads: {},
  start: () => null,
  speak(_, command) {
    if (command.type !== 'send' || !keptBack.has(command.message.kind)) return undefined;
    return { say: [{ type: 'act', what: 'kept an update back' }] };
  },
});
