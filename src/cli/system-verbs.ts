/** The verbs that belong to a system. The command line works with any other list, the empty one included. */
import type { Command } from 'commander';
import { addFingerprint, addLintTransport } from './capture/commands.ts';
import { addChain } from './chain/commands.ts';
import { addInfer } from './infer/command.ts';
import { addManifest } from './infer/manifest-command.ts';
import { addReady } from './launch/command.ts';
import { addMarket } from './market/commands.ts';
import { addChat, addPeer } from './peer/commands.ts';
import { addPrivacy } from './privacy/commands.ts';
import { addReceipts } from './receipts/command.ts';
import { addServe } from './serve/command.ts';
import type { Surroundings } from './surroundings.ts';
import { addTunnel } from './tunnel/commands.ts';
import { addVm } from './vm/commands.ts';

/** `inFull` is false if the command needs only the verb's name and description. */
type AddVerb = (program: Command, surroundings: Surroundings, end: (exitCode: number) => void, inFull: boolean) => void;

export const systemVerbs: Readonly<Record<string, AddVerb>> = {
  peer: addPeer, chat: addChat, privacy: addPrivacy, chain: addChain, market: addMarket, vm: addVm, tunnel: addTunnel,
  fingerprint: addFingerprint, 'lint-transport': addLintTransport,
  infer: addInfer, manifest: addManifest, serve: addServe, receipts: addReceipts, ready: addReady,
};
