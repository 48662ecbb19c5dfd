/** A node without rounds destroys a person's key within an hour of the end of the retention, and no other key. */
import { expect, onTestFinished, test, vi } from 'vitest';
import { peek, StoppedWorker } from '../../../../src/apps/learning/cli/privacy/worker-folder.ts';
import { RetentionWatch } from '../../../../src/apps/learning/node/retention-watch.ts';
import { grantConsent } from '../../../../src/protocols/personal-data/consent.ts';
import { timestampOf } from '../../../../src/protocols/personal-data/documents.ts';
import { enrolPerson } from '../../../../src/protocols/personal-data/store.ts';
import { temporaryFolder } from '../../../support/temporary-folder.ts';

const hourMs = 3_600_000;
const inHours = (hours: number): string => timestampOf((Date.now() + hours * hourMs) * 1_000);

test.each([
  [true, 3],
  [false, 3],
  [true, 0.5],
])('while its actor is active (%s), and it restarts every %d hours', (isActive, hoursUp) => {
  vi.useFakeTimers();
  onTestFinished(() => void vi.useRealTimers());
  const folder = temporaryFolder();
  const worker = new StoppedWorker(folder);
  for (const [subject, hours] of Object.entries({ ada: 1.5, ben: 100 })) {
    const retention = { from: inHours(-1), until: inHours(hours) };
    const consent = grantConsent({ subject, dataProduct: 'rows', purpose: 'training', retention });
    worker.change((vault) => enrolPerson(vault, 'worker-00', consent, null));
  }
  worker.close();
  const listKeys = () => peek(folder, (vault) => vault.list('personal/key/'));

  const restart = vi.fn<() => void>(() => watch.isDue && watch.destroyKeys());
  const play = { folder, log: { say: () => {} }, supervisor: { isActive, restart } };
  let watch: RetentionWatch = new RetentionWatch(play);
  vi.advanceTimersByTime(hourMs);
  expect(listKeys()).toHaveLength(2);
  for (let hours = 0; hours < 3; hours += hoursUp) {
    watch.close();
    watch = new RetentionWatch(play);
    vi.advanceTimersByTime(hoursUp * hourMs);
  }
  watch.close();
  expect(listKeys()).toEqual(['personal/key/ben']);
  expect(restart).toHaveBeenCalledTimes(isActive ? 1 : 0);
});
