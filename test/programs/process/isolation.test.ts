import crypto from 'node:crypto';
import os from 'node:os';
import { expect, test } from 'vitest';
import { logOf, runPrograms } from '../../support/programs/programs.ts';

test("what a program changes reaches neither another node nor Orrery's process", async () => {
  const imports = `import crypto from 'node:crypto'; import os from 'node:os'; import zlib from 'node:zlib';`;
  const changer = `${imports}
    process.env.TZ = 'Asia/Tokyo';
    const digest = crypto.createHash('md5').digest();
    for (const one of [digest, os.cpus(), os.hostname, structuredClone({})]) Object.getPrototypeOf(one).mark = 1;
    os.constants.errno.mark = crypto.constants.mark = 1;
    console.log(new Date(0).getHours());`;
  const reader = `${imports}
    setTimeout(() => console.log(new Date(0).getHours(), [Buffer.of(), [], os.hostname, os.constants.errno,
      crypto.constants, zlib].some((one) => 'mark' in one)), 1000);`;
  const offsetMinutes = new Date(0).getTimezoneOffset();
  const run = await runPrograms({ changer, reader });
  expect([logOf(run, 'changer-00'), logOf(run, 'reader-00')]).toEqual([['9'], ['0 false']]);
  expect([Buffer.of(), [], os.hostname, os.constants.errno, crypto.constants].filter((one) => 'mark' in one)).toEqual(
    [],
  );
  expect(new Date(0).getTimezoneOffset()).toBe(offsetMinutes);
});
