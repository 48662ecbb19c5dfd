/** The same as heads.long.test.ts, for the guides that need data, running nodes or other programs. */
import { expect, test } from 'vitest';
import { preparedGuides } from './heads-prepared.ts';
import { prepareReaders, readGuide } from './reader.ts';

const createReader = prepareReaders({ isWarm: true });

test.for(Object.entries(preparedGuides))(
  '%s',
  async ([guide, { filesOf = guide, prepare, ...departures }], context) => {
    expect.hasAssertions();
    const reader = createReader(readGuide(filesOf));
    await prepare?.(reader, context);
    await reader.followHead(guide, departures);
  },
);
