/**
 * Makes the *fence* of a training, which binds connections and signatures to the training's id. A frame or signature
 * from one training is therefore not accepted in another training of the same network.
 */
import type { SignerPort } from '../../../host/ports.ts';
import { encode } from '../../../kernel/codec.ts';
import type { SettingsExchange } from '../../../live/node/transport/settings.ts';
import type { Fence } from '../../../live/service/network/live-network.ts';

/**
 * A node closes its connections between trainings, and asks for a peer's settings before it reads the frames of a
 * connection. So it is enough that the settings name the training.
 */
export function withinTraining(trainingId: string, inner: SettingsExchange | undefined): SettingsExchange {
  return {
    own: () => (inner === undefined ? [trainingId] : [trainingId, inner.own()]),
    async accepts(peer, settings) {
      if (!Array.isArray(settings) || settings[0] !== trainingId) return false;
      return inner === undefined || inner.accepts(peer, settings[1]);
    },
  };
}

/** The vault signs through this too, which binds the keys of masks to the training. */
export function signingWithin(trainingId: string, signer: SignerPort): SignerPort {
  const bound = (bytes: Uint8Array): Uint8Array => encode(['orrery signed in a training v1', trainingId, bytes]);
  return {
    sign: (node, bytes) => signer.sign(node, bound(bytes)),
    verify: (node, bytes, signature) => signer.verify(node, bound(bytes), signature),
  };
}

/** Frames and signatures count only within the training of this id. */
export function fenceOf(id: string): Fence {
  return { id, settings: (inner) => withinTraining(id, inner), signer: (inner) => signingWithin(id, inner) };
}
