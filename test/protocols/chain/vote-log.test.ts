/** The log of votes guards the key even against a role that asks for anything. */
import * as fc from 'fast-check';
import { expect, test } from 'vitest';
import { standInPrimitives } from '../../../src/crypto/stand-in-primitives.ts';
import { Vault } from '../../../src/crypto/vault.ts';
import { blobsForActs } from '../../../src/host/vault-ports.ts';
import { BlobStore } from '../../../src/kernel/storage/blobs.ts';
import type { VaultCall } from '../../../src/kernel/vault.ts';
import { signaturesOf } from '../../../src/live/node/host/node-vault.ts';
import { sha256Node } from '../../../src/platform/sha256.ts';
import { nullifyBallot, voteKinds, type Ballot } from '../../../src/protocols/chain/simplex/votes.ts';
import { openLog, resumeAfter, signVotes, voteLogActs, type OpenedLog } from '../../../src/protocols/chain/vote-log.ts';

function signer(hasRun = false) {
  const ports = {
    primitives: standInPrimitives,
    blobs: blobsForActs(new BlobStore(sha256Node)),
    random: () => new Uint8Array(0),
  };
  const vault = new Vault({ name: 'signer', acts: voteLogActs }, ports);
  const run = (call: VaultCall) =>
    (vault.run({ type: 'vault', ticket: null, calls: [call] }) as { results: readonly unknown[] }).results[0];
  const restart = () => {
    vault.crash();
    vault.transact((context) => context.put('chain/trust', { chain: 'c', signatures: 'ed25519', set: null }, 'memory'));
    run(openLog.call({ self: 'validator-00', hasRun }));
  };
  const signs = (ballot: Ballot, prunedTo = 0) =>
    (run(signVotes.call({ ballots: [ballot], certificates: [], blocks: [null], prunedTo })) as unknown[])[0] !== null;
  restart();
  return { run, restart, signs };
}

const ballots = fc
  .record({
    vote: fc.constantFrom(...voteKinds),
    view: fc.integer({ min: 1, max: 4 }),
    digest: fc.constantFrom('a', 'b'),
  })
  .map(({ vote, view, digest }): Ballot =>
    vote === 'nullify' ? nullifyBallot(0, view) : { vote, epoch: 0, view, parent: 0, digest },
  );

test('it signs exactly what contradicts no earlier vote and is not pruned, across restarts', async () => {
  await fc.assert(
    fc.property(
      fc.array(fc.tuple(ballots, fc.boolean(), fc.constantFrom(0, 0, 0, 0, 1, 2)), { size: 'medium' }),
      (requests) => {
        const [{ restart, signs }, signed] = [signer(), [] as Ballot[]];
        let floor = 0;
        for (const [ballot, restarts, prunedTo] of requests) {
          if (restarts) restart();
          floor = Math.max(floor, prunedTo);
          const contradicts = signed.some(
            ({ vote, view, digest }) =>
              view === ballot.view &&
              (vote === ballot.vote
                ? digest !== ballot.digest
                : [vote, ballot.vote].sort().join() === 'finalize,nullify'),
          );
          const isSigned = signs(ballot, prunedTo);
          expect(isSigned).toBe(!contradicts && ballot.view > floor);
          if (isSigned) signed.push(ballot);
        }
      },
    ),
  );
});

test('a lost log signs nothing until it resumes, and then only later views', () => {
  const { run, restart, signs } = signer(true);
  restart();
  expect(signs(nullifyBallot(0, 9))).toBe(false);
  run(resumeAfter.call({ slot: { epoch: 0, view: 5 } }));
  expect([5, 6].map((view) => signs(nullifyBallot(0, view)))).toEqual([false, true]);
});

test.each([
  { isDeployed: true, start: {}, isInDoubt: true },
  { isDeployed: false, start: { isRestart: true as const }, isInDoubt: true },
  { isDeployed: false, start: {}, isInDoubt: undefined },
])('a new log may replace a lost one unless a run knows the first start: %j', ({ isDeployed, start, isInDoubt }) => {
  const secret = new Uint8Array(32);
  const ports = {
    primitives: { ...standInPrimitives, isDeployed },
    signatures: signaturesOf('validator-00', { sign: () => secret, verify: () => false }, secret),
    blobs: blobsForActs(new BlobStore(sha256Node)),
    random: () => secret,
  };
  const vault = new Vault({ name: 'signer', acts: voteLogActs }, ports);
  vault.transact((context) => {
    context.put('chain/self', 'validator-00', 'memory');
    context.put('chain/trust', { chain: 'c', signatures: 'ed25519', set: null }, 'memory');
  });
  const calls = [openLog.call({ self: 'validator-00', hasRun: false, ...start })];
  const { results } = vault.run({ type: 'vault', ticket: null, calls }) as { results: readonly unknown[] };
  expect((results[0] as OpenedLog).signer.mayReplaceLostLog).toBe(isInDoubt);
});
