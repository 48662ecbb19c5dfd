/** The verbs about checkpoints and proofs: `checkpoint`, `trust`, `prove` and `verify`. */
import { alignRows } from '../../../kernel/text/aligned-lines.ts';
import { printable } from '../../../kernel/text/plain-words.ts';
import { valueToJson } from '../../../platform/json-value.ts';
import { handoversMax, isExpired, type Head } from '../../../protocols/chain/heads.ts';
import { headerDigest, type Header } from '../../../protocols/chain/ledger/blocks.ts';
import { keyKinds, parametersKey, setKey } from '../../../protocols/chain/ledger/entries.ts';
import { keyLengthMax } from '../../../protocols/chain/ledger/state-tree.ts';
import { CommandRefused } from '../../../terminal/command-refused.ts';
import { exitCodes } from '../../../terminal/exit-codes.ts';
import { readFile, replaceFile } from './files.ts';
import type { Call } from './flags.ts';
import { validatorsOf } from './nodes.ts';
import { ChainFailed, type Shown } from './outcomes.ts';
import { ownVerifier, readerOf, type Reader } from './reader.ts';
import { notVerified, trustOf, type Proved, type Verifier } from './verifier.ts';
import { accountToRead } from './wallets.ts';

/** The current time in ISO 8601, in whole seconds. */
export const timeNow = (): string => new Date().toISOString().replace(/\.\d+/u, '');

export async function checkpoint(call: Call, file: string): Promise<Shown> {
  const reader = await readerOf(call);
  const {
    entry: { unbondingBlocks },
  } = await reader.need(parametersKey);
  const { entry: set, header } = await reader.need(setKey);
  const { chain, signatures } = reader.verifier.anchor;
  const { height } = header;
  const digest = headerDigest(header);
  if (call.flags.checkpoint !== undefined && height === reader.verifier.anchor.height) {
    throw new ChainFailed(
      'unavailable',
      'behind',
      `${reader.validator.name} shows no block after the checkpoint, so it is not renewed`,
    );
  }
  await replaceFile('checkpoint', file, {
    chain,
    height,
    digest,
    signatures,
    unbondingBlocks,
    written: timeNow(),
    set,
  });
  const expiresAt = height + unbondingBlocks;
  const rows = [
    ['file', file],
    ['chain', chain],
    ['block', height],
    ['digest', digest],
    ['expires', `at block ${expiresAt}`],
  ];
  return reader.shown({ file, chain, digest, expiresAt }, alignRows(rows));
}

export async function trust(call: Call, file: string): Promise<Shown> {
  const { chain, height, digest, set } = await readFile('checkpoint', file);
  const outcomes = await Promise.all(
    validatorsOf(call).map(async (validator) => {
      try {
        await validator.status();
        await validator.ask('chain.trust', { checkpoint: { chain, height, digest, set } });
        return {
          node: validator.name,
          outcome: 'trusted',
          words: `${validator.name} trusts block ${height}, and syncs from it`,
        };
      } catch (error) {
        if (!(error instanceof ChainFailed)) throw error;
        const words =
          error.reason === 'notAhead' ? `${validator.name} is near block ${height} or past it already` : error.message;
        return { node: validator.name, outcome: error.kind === 'declined' ? error.reason : 'unavailable', words };
      }
    }),
  );
  const failures = outcomes.filter(({ outcome }) => outcome !== 'trusted' && outcome !== 'notAhead');
  const isRefused = failures.some(({ outcome }) => outcome !== 'unavailable');
  return {
    json: { height, validators: outcomes.map(({ node, outcome }) => ({ node, outcome })) },
    lines: outcomes.map(({ words }) => words),
    exitCode: isRefused ? exitCodes.fail : failures.length > 0 ? exitCodes.stalled : exitCodes.pass,
  };
}

/** The handovers that the reader of a proof may need: those that a checkpoint can precede without having expired. */
export async function handoversBefore(header: Header, reader: Reader): Promise<Head[]> {
  const {
    entry: { unbondingBlocks },
  } = await reader.need(parametersKey);
  const handovers: Head[] = [];
  for (let epoch = header.epoch - 1; epoch >= 0 && handovers.length < handoversMax; epoch -= 1) {
    const head = await reader.validator.ask('chain.handover', { epoch }).catch((error: unknown) => {
      if (error instanceof ChainFailed && error.kind === 'declined') return undefined;
      throw error;
    });
    if (head === undefined || isExpired(head.header.height, header.height, unbondingBlocks)) break;
    handovers.unshift(head);
  }
  return handovers;
}

const entryLines = ({ key, value, header }: Proved): string[] =>
  alignRows([
    ['key', printable(key)],
    ['value', value === null ? 'none: the state has no such entry' : printable(valueToJson(value))],
    ['block', header.height],
  ]);

export async function prove(call: Call, written: string, file: string): Promise<Shown> {
  const moduleKeyKinds = call.views.flatMap(({ accountKeyKinds }) => accountKeyKinds);
  const kinds = ['account', 'stake', 'validator', 'reputation', 'contributions', ...moduleKeyKinds];
  const [, kind, name] = new RegExp(`^(${kinds.join('|')})/(.+)$`, 'u').exec(written) ?? [];
  const key = kind === undefined ? written : `${kind}/${accountToRead(name!, call)}`;
  if (!keyKinds.includes(key.split('/')[0]!)) {
    throw new CommandRefused(`${written} is no key: one begins with ${keyKinds.join(', ')}`);
  }
  if (key.length > keyLengthMax) throw new CommandRefused(`a key of the state has ${keyLengthMax} characters at most`);
  const reader = await readerOf(call);
  const proved = await reader.proved(key);
  await replaceFile('proof', file, {
    chain: reader.chain,
    ...proved,
    handovers: await handoversBefore(proved.header, reader),
  });
  const { json: verified, words } = trustOf(reader.verifier.anchor);
  return {
    json: { file, key, value: proved.value, height: proved.header.height, verified },
    lines: [...entryLines(proved), words],
  };
}

/** Reads the file of a proof, and verifies it offline. */
export async function verifiedProof(file: string, verifier: Verifier): Promise<Proved> {
  const proof = await readFile('proof', file);
  if (proof.chain !== verifier.anchor.chain) {
    throw notVerified('otherChain', `${file} and the checkpoint are of different chains`);
  }
  await verifier.checkProof(proof, async (epoch) => {
    const head = proof.handovers.find(({ header }) => header.epoch === epoch);
    if (head === undefined) {
      throw notVerified('noHandover', `${file} lacks the handover of epoch ${epoch}: use a newer checkpoint`);
    }
    return head;
  });
  return proof;
}

export async function verify(call: Call, file: string): Promise<Shown> {
  const verifier = (await ownVerifier(call))!;
  const proof = await verifiedProof(file, verifier);
  const { json: verified, words } = trustOf(verifier.anchor);
  return {
    json: { key: proof.key, value: proof.value, height: proof.header.height, verified },
    lines: [...entryLines(proof), words],
  };
}
