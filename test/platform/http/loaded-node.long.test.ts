/** A real node, with abuse from a second process. Requests are counted; no deadline decides. */
import { expect, it } from 'vitest';
import { askOnce, loads } from '../../../tools/bench/abuse/loads.ts';
import { ownersHeaders, servedLatencies, twin, underLoad, withNode } from '../../../tools/bench/abuse/measure.ts';

const count = 20;

it(
  'serves at least 95 % of honest requests under every kind of load, and counts its refusals',
  () =>
    withNode('standard', async (port, lines) => {
      for (const load of Object.keys(loads)) {
        const served = await underLoad(load, port, () => servedLatencies(port, count, 120_000));
        const shares = [...served].filter(([who]) => who !== twin).map(([, { length }]) => length / count);
        expect.soft(Math.min(...shares), `${load}: ${shares.join(', ')}`).toBeGreaterThanOrEqual(0.95);
      }
      const { body } = await askOnce(port, { path: '/metrics', headers: ownersHeaders });
      for (const reason of ['connections', 'wrongToken', 'headerSize', 'bodySize', 'pipelining']) {
        expect(body).toContain(`orrery_http_refused_total{reason="${reason}"}`);
        expect(lines.join('\n')).toContain(`refused an HTTP caller at 127.0.0.1: ${reason}`);
      }
      expect(lines.length).toBeLessThan(100);
    }),
  600_000,
);

it('does not start with limits that it cannot read', async () => {
  await expect(withNode('published, jobs=many', async () => {})).rejects.toThrow(
    /--http-limits.*jobs must be a number/su,
  );
});
