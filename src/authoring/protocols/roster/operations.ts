/** The operations of a node whose network has a signed roster. */
import * as Schema from 'effect/Schema';
import { Addresses, KeyHex, spareKeysMax } from './signed-roster.ts';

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
      /** The registrar's first key, and then its spare keys. Absent until it has spare keys. */
      registrarKeys: Schema.optionalKey(Schema.Array(Schema.String)),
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
      /** True gives the node no carrier, where others of its role have one. */
      direct: Schema.optionalKey(Schema.Boolean),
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
    result: Schema.Struct({
      version: Schema.Int,
      wasInCommittee: Schema.Boolean,
      mates: Schema.optionalKey(Schema.Array(Schema.String)),
    }),
  },
  'roster.prepareKeys': {
    about:
      'Has the registrar list the public keys that may replace its own, in their order. A roster takes one such list.',
    changes: true,
    input: Schema.Struct({ keys: Schema.Array(KeyHex).check(Schema.isMinLength(1), Schema.isMaxLength(spareKeysMax)) }),
    result: Schema.Struct({ version: Schema.Int }),
  },
} as const;

/** What `orrery node join` asks of the follower of a site. The control API does not offer these. */
export const joiningOperations = {
  'roster.join': {
    about: "Redeems an invitation with the site's own key. It can be repeated.",
    changes: true,
    input: Schema.Struct({
      invitation: Schema.String,
      addresses: Schema.optionalKey(Addresses),
      usesRelay: Schema.optionalKey(Schema.Boolean),
      hasScenario: Schema.optionalKey(Schema.Boolean),
    }),
    privateFields: ['invitation'],
    result: Schema.Struct({ node: Schema.String, version: Schema.Int }),
  },
  'roster.standing': {
    about: "Asks the registrar of an invitation about the site's present key.",
    changes: false,
    input: Schema.Struct({ invitation: Schema.String }),
    privateFields: ['invitation'],
    // The registrar's limits also refuse members, so a refused handshake proves nothing.
    result: Schema.Literals(['member', 'removed', 'unknown']),
  },
} as const;
