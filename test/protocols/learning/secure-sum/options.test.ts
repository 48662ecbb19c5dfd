/** The thresholds, neighbours and sizes that a secure sum accepts, from both sides of each limit. */
import * as Schema from 'effect/Schema';
import { expect, test } from 'vitest';
import { limits } from '../../../../src/kernel/limits.ts';
import {
  clientsMaxOf,
  isMaskable,
  largestBodyOf,
  prepareSecureSum,
  RawSecureSumOptions,
  safeThreshold,
} from '../../../../src/protocols/learning/secure-sum/options.ts';

const prepare = (written, ...sizes) =>
  prepareSecureSum(Schema.decodeUnknownSync(RawSecureSumOptions)(written), ...sizes);
const sparse = { protocol: 'secagg+' };

test('the safe threshold is the least at which any two quorums share an honest client', () => {
  for (let clients = 2; clients <= 12; clients += 1) {
    for (let colluders = 0; colluders <= clients - 2; colluders += 1) {
      const least = [...Array(clients + 1).keys()].find((size) => 2 * size - clients > colluders);
      expect(safeThreshold(clients, colluders)).toBe(least);
    }
  }
});

test.each([
  [{}, [2], { threshold: 2 }],
  [{}, [10, 20], { threshold: 6 }],
  [{ colluders: 2 }, [10], { threshold: 7 }],
  [{ colluders: 2 }, [4], { threshold: 4 }],
  [{ colluders: 2, threshold: 7 }, [10], { threshold: 7 }],
  [{ threshold: 10 }, [10], { threshold: 10 }],
  [{ groups: 2 }, [11], { threshold: 3 }],
  [{ groups: 2 }, [510], { threshold: 128 }],
  [{ threshold: 'present', colluders: 1 }, [10], { threshold: 3, followsPresent: true }],
  [sparse, [15], { neighbours: 10 }],
  [{ ...sparse, colluders: 1 }, [16], { neighbours: 14 }],
  [{ ...sparse, colluders: 2, neighbours: 6 }, [20], { neighbours: 6 }],
  [{ ...sparse, neighbours: 254 }, [1_024], { neighbours: 254, threshold: 513 }],
])('%j is accepted for %j workers, and gives %j', (written, sizes, expected) => {
  expect(prepare(written, ...sizes)).toMatchObject(expected);
});

test.each([
  [{}, [1], 'hides nothing'],
  [{ colluders: 2 }, [3], 'hides nothing'],
  [{ groups: 2 }, [3], 'hides nothing'],
  [{ colluders: 2, threshold: 6 }, [10], 'could unmask a worker'],
  [{ threshold: 11 }, [10], 'never reaches'],
  [{ threshold: 'present', groups: 2 }, [10], 'present needs one group'],
  [{ threshold: 'present', protocol: 'lightsecagg' }, [10], 'present needs one group'],
  [{ stepTimeout: '0s' }, [10], 'in no time'],
  [{ neighbours: 4 }, [10], 'all workers are neighbours'],
  [{ groups: 2 }, [10, 511], 'in a group, not 256'],
  [sparse, [10, 1_025], 'at most 1024 workers'],
  [{ ...sparse, neighbours: 5 }, [20], 'use 6'],
  [{ ...sparse, colluders: 2, neighbours: 4 }, [20], 'could fill one side'],
  [{ ...sparse, neighbours: 256 }, [1_024], 'too many'],
  [{ groups: 2 }, [10, 10, 2 ** 26 + 1], 'use fewer groups'],
  [{ protocol: 'lightsecagg' }, [10, 10, Math.ceil(limits.blobBytesMax / 16)], 'the shares of one worker'],
])('%j is refused for %j workers with the words "%s"', (written, sizes, words) => {
  expect(() => prepare(written, ...sizes)).toThrow(words);
});

test('a fixed threshold does not follow the workers that are present', () => {
  expect(prepare({}, 10)).not.toHaveProperty('followsPresent');
});

test('the limits on clients and bytes follow from the protocol', () => {
  const kinds = [
    ['secagg', 1],
    ['secagg', 4],
    ['lightsecagg', 5],
    ['secagg+', 1],
  ];
  expect(kinds.map(([protocol, groups]) => clientsMaxOf({ protocol, groups }))).toEqual([255, 1_020, 1_024, 1_024]);
  expect([2 ** 27, 2 ** 27 + 1].map(isMaskable)).toEqual([true, false]);
  const bodyOf = (protocol) => largestBodyOf({ protocol, threshold: 5, colluders: 2 }, 100) - 2 ** 20;
  // Ten holders get a third of 800 bytes each.
  expect(['secagg', 'lightsecagg'].map(bodyOf)).toEqual([0, 2_667]);
});
