/** The verbs that belong to a system. The command line works with any other list, the empty one included. */
import type { Command } from 'commander';
import { addChain } from '../apps/chain/cli/commands.ts';
import { addInfer } from '../apps/inference/cli/infer/command.ts';
import { addManifest } from '../apps/inference/cli/infer/manifest-command.ts';
import { addReceipts } from '../apps/inference/cli/receipts/command.ts';
import { addServe } from '../apps/inference/cli/serve/command.ts';
import { addReady } from '../apps/launch/command.ts';
import { addPrivacy } from '../apps/learning/cli/privacy/commands.ts';
import { addMarket } from '../apps/market/cli/market/commands.ts';
import { addVm } from '../apps/market/cli/vm/commands.ts';
import { addChat, addPeer } from '../apps/peers/cli/commands.ts';
import { addFingerprint, addLintTransport } from '../apps/tunnels/cli/capture/commands.ts';
import { addTunnel } from '../apps/tunnels/cli/tunnel/commands.ts';
import type { Surroundings } from '../terminal/surroundings.ts';

/** `inFull` is false if the command needs only the verb's name and description. */
type AddVerb = (program: Command, surroundings: Surroundings, end: (exitCode: number) => void, inFull: boolean) => void;

export const systemVerbs: Readonly<Record<string, AddVerb>> = {
  peer: addPeer,
  chat: addChat,
  privacy: addPrivacy,
  chain: addChain,
  market: addMarket,
  vm: addVm,
  tunnel: addTunnel,
  fingerprint: addFingerprint,
  'lint-transport': addLintTransport,
  infer: addInfer,
  manifest: addManifest,
  serve: addServe,
  receipts: addReceipts,
  ready: addReady,
};
