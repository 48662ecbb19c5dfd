/** Flower's Fleet API: SuperNodes pull the ServerApp's messages from the SuperLink, and push their replies. */
import { defineProtocol } from '../../authoring/protocols/define.ts';
import { flowerInvariants } from './invariants.ts';
import { flowerMessages } from './messages.ts';
import { flowerRecordFields, flowerRecords } from './observations.ts';
import { flowerSection } from './options.ts';

/** The protocol of both roles. */
export const flowerProtocol = defineProtocol({
  name: 'flower',
  about: "SuperNodes pull a ServerApp's messages from the SuperLink, and push the replies of their ClientApps.",
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any SuperNodes, and with `serverRestarts` the SuperLink, as far as the app does',
    byzantine: "SuperNodes, as far as the app's strategy does",
    liars: ['supernode'],
  },
  messages: flowerMessages,
  records: flowerRecords,
  recordFields: flowerRecordFields,
  section: flowerSection,
  invariants: flowerInvariants,
  phrases: [],
  measures: [
    {
      name: 'clientReplies',
      about: 'The replies without an error that a ServerApp got in a round.',
      bounds: { min: 0 },
      kind: 'flower-measured',
      field: 'replies',
      roundField: 'round',
      namedBeside: 'metrics',
    },
  ],
});
