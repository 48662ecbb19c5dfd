// A log on standard output, with children, levels and redaction, and logs in files, with and without a buffer.
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import pino from 'pino';

const plain = { base: undefined, timestamp: false };
const log = pino({ ...plain, redact: ['user.password'] });
log.info({ user: { name: 'ada', password: 'secret' } }, 'signed in after %d tries', 2);
log.debug('below the level');
log.child({ order: 7 }, { level: 'debug' }).debug({ total: 12n }, 'priced');
log.error({ err: Object.assign(new RangeError('too many'), { stack: 'left out', limit: 3 }) });

for (const sync of [true, false]) {
  const dest = `logs/${sync}.log`;
  const destination = pino.destination({ dest, sync, mkdir: true, fsync: sync, minLength: sync ? 0 : 256 });
  const filed = pino(destination);
  for (let index = 0; index < 100; index += 1) filed.warn({ index }, 'low stock');
  destination.end();
  await once(destination, 'close');
  const entries = readFileSync(dest, 'utf8').trimEnd().split('\n').map(JSON.parse);
  const isInOrder = entries.every(({ index }, place) => index === place);
  log.info({ sync, entries: entries.length, isInOrder, fields: Object.keys(entries[0]) });
}
