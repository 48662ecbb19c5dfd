/**
 * The process that crash.long.test.ts kills: it saves records and appends to its journal without an end, and says on
 * its standard output what was acknowledged, each line written before it goes on.
 *
 * `node killed-node.ts FOLDER` prints `life N`, and then `saved KEY NUMBER` and `flushed NUMBER`.
 */
import { writeSync } from 'node:fs';
import { BlobStore } from '../../../../src/kernel/storage/blobs.ts';
import { openNodeFolder } from '../../../../src/live/node/storage/open-node-folder.ts';
import { sha256Node } from '../../../../src/platform/sha256.ts';

const say = (line: string) => writeSync(1, `${line}\n`);
const folder = openNodeFolder(process.argv[2]!);
const life = folder.lives;
const journal = folder.beginLife();
say(`life ${life}`);

const blobs = new BlobStore(sha256Node);
for (let number = life * 1_000_000; ; number += 1) {
  const model = blobs.put(new Uint8Array(20_000 + (number % 7) * 3_000).fill(number % 251));
  const save = async (key: string) => {
    await folder.records.save(key, { number, model }, blobs.get.bind(blobs));
    say(`saved ${key} ${number}`);
  };
  const saves = [save(`key-${number % 5}`), save('latest')];
  for (let entry = 0; entry < 5; entry += 1) journal.append({ number, entry, filling: 'x'.repeat(number % 900) });
  journal.flush();
  say(`flushed ${number}`);
  await Promise.all(saves);
  blobs.collect([]);
}
