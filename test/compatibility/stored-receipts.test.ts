/**
 * The records of a server with one unsettled receipt, and of its client, which has convicted another server
 * (stored/receipts).
 */
import { readFileSync } from 'node:fs';
import { expect, test } from 'vitest';
import { decode, type ValueMap } from '../../src/kernel/codec.ts';
import { clientStatus, serverStatus } from '../../src/protocols/inference/receipts/operations.ts';
import { client, Pair, second, server } from '../protocols/inference/receipts/pair.ts';

test('both read their records, and the stored signatures still verify', () => {
  const pair = new Pair({ keys: {} });
  Object.assign(
    pair.disks,
    decode(new Uint8Array(readFileSync(new URL('stored/receipts/records.cbor', import.meta.url)))) as ValueMap,
  );
  pair.restartClient(60 * second);
  pair.restartServer();
  expect(pair.dues.forgivenAt).toBe(-59 * second);
  expect(clientStatus(pair.dues).servers).toMatchObject([{ server, score: 10, units: 12 }, { standing: 'convicted' }]);
  expect(serverStatus(pair.earnings)).toMatchObject({
    units: 12,
    receipts: [{ client, amount: 120, state: 'waiting' }],
  });
  const [{ receipt, signature, countersignature }, fresh] = [pair.earnings.held[0]!, new Pair({ keys: {} })];
  fresh.deliver({ kind: 'ReceiptCountersigned', receipt, signature, countersignature });
  expect([fresh.rejected, fresh.earnings.totals.units]).toEqual([[], 12]);
});
