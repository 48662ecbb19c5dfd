/** The protocol by which the nodes of a network with invitations agree on its members. */
import { defineProtocol } from '../define.ts';
import { rosterInvariants } from './invariants.ts';
import { defineTopic } from './messages.ts';
import { rosterRecordFields } from './observations.ts';

export const rosterProtocol = defineProtocol({
  name: 'roster',
  about: 'The registrar signs each version of the roster, and followers pass the newest on.',
  version: 1,
  transport: 'stream',
  tolerates: {
    crash: 'any nodes; while the registrar is down, the roster does not change',
    byzantine: 'followers may send any roster; the registrar is trusted',
  },
  messages: defineTopic('roster'),
  records: {
    'roster-adopted':
      'a `node` started with, or took, a `version` of the roster, with the `keys` of its members, and the `invited` ' +
      'and `removed` nodes; `isSaved` is false if its disk failed',
    'roster-joined': 'a `node` redeemed an `invitation`, and is in the roster `as` this id, with its `key`',
    'roster-left': 'a `node` learned that it was removed',
    'document-adopted': 'a `node` saved a `version` of another signed document, which has this `name` and `signature`',
    'steward-logged': "a `line` for the node's log, with its `level`",
  },
  recordFields: rosterRecordFields,
  invariants: rosterInvariants,
  phrases: [],
  measures: [],
});
