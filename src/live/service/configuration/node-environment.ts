/**
 * Environment variables for the process of a live node. They must be set before it starts; later changes have
 * no effect.
 *
 * By default glibc gives every thread of the engine its own memory pool. The compiler threads need much
 * memory for a moment and return little of it, so that the memory use of a node keeps growing. glibc also
 * keeps freed memory in its heap, which short-lived buffers fragment; with these settings each allocation of
 * 512 KiB or more has its own pages, which are returned when it is freed.
 *
 * The buffers of a transfer are smaller than that, and the heap keeps 16 MiB free for them. Otherwise each piece of a
 * blob would map and unmap fresh pages several times. Large blobs get huge pages where Linux offers them (glibc 2.35
 * and later), which spares a page fault for every 4 KiB of a model.
 */
export const nodeEnvironment = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '524288',
  MALLOC_MMAP_MAX_: '16384',
  MALLOC_TRIM_THRESHOLD_: '16777216',
  GLIBC_TUNABLES: 'glibc.malloc.hugetlb=1',
} as const;
