/**
 * The role `peer`, as it is deployed, with an intruder for a network. docs/reference/topics/model-checking.md lists the results.
 *
 * Peers accept strangers, and their rate limits, deadlines and memory of past handshakes are off, so the cryptography
 * stands alone.
 */
import { peer } from '../../../actors/peers/peer.ts';
import {
  agreement,
  honestPeersAgree,
  initiatorAgreement,
  noManInTheMiddle,
  responderAgreement,
  secret,
} from '../../../authoring/protocols/security.ts';
import { decodedSections, nodesOf } from '../../../checker/actors/system.ts';
import { intruderModel } from '../../../checker/intruder/intruder-model.ts';
import { defineModel } from '../../../checker/model-file.ts';
import type { Property } from '../../../kernel/properties.ts';
import { protocolVersion } from '../../../protocols/peers/sessions/messages.ts';

/** A check ends at the first violation, so each attack has a goal of its own. */
const goals: Readonly<Record<string, readonly Property[]>> = {
  any: [secret, agreement, noManInTheMiddle],
  secret: [secret],
  initiator: [initiatorAgreement],
  responder: [responderAgreement],
  middle: [noManInTheMiddle],
};

const firstDial = { from: 'peer-00', to: 'peer-01' };
const secondDials = {
  again: firstDial,
  back: { from: 'peer-01', to: 'peer-00' },
  insider: { from: 'peer-00', to: 'peer-02' },
};

export const model = defineModel({
  name: 'handshake',
  about: 'peer-00 dials peer-01 through an intruder.',
  parameters: {
    handshake: { about: 'Noise, or the handshake of go-p2p', default: 'hardened', oneOf: ['hardened', 'compatible'] },
    pattern: { about: 'the Noise pattern of hardened', default: 'XX', oneOf: ['XX', 'XK', 'IK'] },
    pinned: { about: 'whether XX insists on the key that was dialled', default: true },
    sessions: { about: 'how many handshakes are dialled, and how many answered', default: 2, min: 1, max: 2 },
    second: {
      about: 'the second dial: the same again, the way back, or to an insider',
      default: 'again',
      oneOf: Object.keys(secondDials),
    },
    leak: {
      about: 'when the static keys of both peers leak',
      default: 'never',
      oneOf: ['never', 'afterwards', 'anytime'],
    },
    attack: { about: 'the attack to look for', default: 'any', oneOf: Object.keys(goals) },
  },
  build: ({ handshake, pattern, pinned, sessions, second, leak, attack }) => {
    const dials = [firstDial, secondDials[second as keyof typeof secondDials]].slice(0, sessions);
    const insiders = second === 'insider' ? ['peer-02'] : [];
    const sections = { sessions: { handshake, pattern, pinned, dials, strangers: 'accept', limits: 'off' } };
    const population = [{ role: peer, count: 2 + insiders.length }];
    // A peer answers as many handshakes as are dialled to it.
    const nodes = nodesOf(population, decodedSections(population, sections)).map(({ id, role, config }) => {
      const answers = dials.filter(({ to }) => to === id).length;
      return { id, role, config: { ...config, sessions: { ...(config['sessions'] as object), answers } } };
    });
    return intruderModel({
      nodes,
      intruder: {
        // Three messages of a handshake, and the sealed one that confirms it.
        messages: 4 * sessions,
        insiders,
        leaks: leak === 'never' ? 0 : 2,
        leakTime: leak === 'anytime' ? leak : 'afterwards',
        values: { version: [protocolVersion], session: [] },
      },
      properties: [...goals[attack]!, honestPeersAgree],
      scenario: { name: 'handshake', builtIn: ['peer'], sections },
    });
  },
});
