/**
 * What a chain with a market and `orrery vm` left (stored/market): blocks with a dispute and a delivery, and the files
 * of a contract.
 */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { expect, test } from 'vitest';
import { decode } from '../../src/kernel/codec.ts';
import type { Block } from '../../src/protocols/chain/ledger/blocks.ts';
import { executeBlock } from '../../src/protocols/chain/ledger/execution.ts';
import { TestChain } from '../protocols/chain/ledger/test-chain.ts';
import { orreryHere } from '../support/orrery-here.ts';

const folder = join(import.meta.dirname, 'stored', 'market');

/** Executes the stored blocks, and gives a field of their events of one kind. */
function replayed(file: string, wanted: string, field: string): unknown[] {
  const stored = decode(new Uint8Array(readFileSync(join(folder, file)))) as {
    ledger: object;
    blocks: Block[];
  };
  let { ledger } = new TestChain(stored.ledger);
  return stored.blocks.flatMap((block) => {
    const executed = executeBlock(ledger, block);
    if ('refusal' in executed) throw new Error(`block ${block.header.height} is refused: ${executed.refusal}`);
    ledger = executed;
    return executed.events.filter(({ kind }) => kind === wanted).map(({ data }) => data[field]);
  });
}

test.each([
  ['blocks.cbor', ['refuted', 'paid', 'silent']],
  // A plant with a fine, an unaudited lease, and a conviction that undoes it.
  ['blocks-of-rules-2.cbor', ['paid', 'paid', 'refuted']],
  // An absent sponsor holds up another under rules 2, until the council adopts rules 3.
  ['blocks-of-rules-3.cbor', ['paid', 'paid']],
  // A witness of three parts, under a limit that doubles the deposit.
  ['blocks-of-rules-5.cbor', ['refuted']],
])('the stored %s of a market lead to the states that their headers name', (file, expected) => {
  expect(replayed(file, 'lease-ended', 'outcome')).toEqual(expected);
});

test('stored blocks of rules 4 acquit and convict an owner, and return the rest of its stake', () => {
  expect(replayed('blocks-of-rules-4.cbor', 'data-dispute-resolved', 'verdict')).toEqual(['available', 'withheld']);
  expect(replayed('blocks-of-rules-4.cbor', 'member-withdrew', 'amount')).toEqual([299]);
});

test('stored blocks with a pause end an unbonding as many blocks later as the pause lasted', () => {
  expect(replayed('pause.cbor', 'chain-resumed', 'pausedBlocks')).toEqual([6]);
  expect(replayed('pause.cbor', 'lock-ended', 'returned')).toEqual([100]);
});

test("stored blocks adopt the ledger's rules 2, replace a vote key, and slash that key once it has left the set", () => {
  expect(replayed('replaced-key.cbor', 'vote-key-replaced', 'epoch')).toEqual([1]);
  expect(replayed('replaced-key.cbor', 'validator-slashed', 'amount')).toEqual([500]);
  expect(replayed('replaced-key.cbor', 'validators-changed', 'left')).toEqual([[], []]);
});

test("stored blocks adopt the ledger's rules 3, and take the seat for a double vote under a replaced key", () => {
  expect(replayed('late-double-vote.cbor', 'validator-jailed', 'until')).toEqual([26]);
  expect(replayed('late-double-vote.cbor', 'validators-changed', 'left')).toEqual([[], ['validator-01']]);
});

test('stored blocks whose turns follow work pay the same proposers', () => {
  expect(replayed('turns.cbor', 'turns-shared', 'turns')).toEqual([[2_222, 3_333, 2_222, 2_222]]);
});

test.each([
  [
    'step.ovm --input @state.ovt --input i8:[[3,1],[1,4]] --input [[0],[1]] --input 1',
    'i16:[[2,-2],[-3,3]]\nvm=halted gas=4236 ',
  ],
  ['fit.ovc', 'i32:[[515],[250]]\nvm=halted gas=1317403 '],
])('orrery vm run %s gives the same outputs for the same gas', async (words, start) => {
  expect((await orreryHere(['vm', 'run', ...words.split(' ')], { folder })).stdout).toContain(start);
});
