/**
 * The bare process of a soak. It answers probes and does a fixed piece of work, so only the machine can make it slower.
 */
import { createHash } from 'node:crypto';

export interface ReferenceAnswer {
  readonly probeNs: number;
  readonly stepNs: number;
}

const message = { entries: Array.from({ length: 100 }, (_, index) => ({ index, name: `entry ${index}` })) };

process.on('message', ({ askedNs }: { readonly askedNs: bigint }) => {
  const heardNs = process.hrtime.bigint();
  createHash('sha256')
    .update(JSON.stringify(structuredClone(message)))
    .digest();
  process.send?.({
    probeNs: Number(heardNs - askedNs),
    stepNs: Number(process.hrtime.bigint() - heardNs),
  } satisfies ReferenceAnswer);
});
process.on('disconnect', () => process.exit(0));
