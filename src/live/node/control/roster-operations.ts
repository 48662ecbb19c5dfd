/** The operations of a node whose network has a signed roster. */
import * as Schema from 'effect/Schema';
import type { OperationDefinitions } from '../../../actors/define.ts';

export const invitationSecondsMax = 90 * 24 * 3_600;

const Name = Schema.String.check(Schema.isMaxLength(64));

export const rosterOperations = {
  'roster.list': {
    about: 'The newest roster that this node has.',
    changes: false,
    input: Schema.Struct({}),
    result: Schema.Struct({
      version: Schema.Int,
      registrar: Schema.String,
      nodes: Schema.Array(
        Schema.Struct({
          id: Schema.String,
          standing: Schema.Literals(['member', 'invited', 'expired', 'removed']),
          publicKey: Schema.NullOr(Schema.String),
          addresses: Schema.Array(Schema.String),
          expires: Schema.NullOr(Schema.String),
        }),
      ),
    }),
  },
  'roster.invite': {
    about: 'Has the registrar make a secret invitation for a role, or replace that of a node that has not joined.',
    changes: true,
    input: Schema.Struct({
      role: Name,
      validSeconds: Schema.optionalKey(
        Schema.Int.check(Schema.isBetween({ minimum: 1, maximum: invitationSecondsMax })),
      ),
    }),
    result: Schema.Struct({ node: Schema.String, expires: Schema.String, invitation: Schema.String }),
  },
  'roster.remove': {
    about: 'Has the registrar remove a node for good, or withdraw its invitation.',
    changes: true,
    input: Schema.Struct({ node: Name }),
    result: Schema.Struct({ version: Schema.Int, wasInCommittee: Schema.Boolean }),
  },
} as const satisfies OperationDefinitions;
