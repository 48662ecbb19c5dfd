/**
 * Environment variables for the process of a live node. They must be set before it starts; later changes have
 * no effect.
 *
 * By default glibc gives every thread of the engine its own memory pool. The compiler threads need much
 * memory for a moment and return little of it, so that the memory use of a node keeps growing. glibc also
 * keeps freed memory in its heap, which short-lived buffers fragment; with these settings each allocation of
 * 4 KiB or more has its own pages, which are returned when it is freed.
 */
export const nodeEnvironment = {
  MALLOC_ARENA_MAX: '1',
  MALLOC_MMAP_THRESHOLD_: '4096',
  MALLOC_MMAP_MAX_: '16384',
  MALLOC_TRIM_THRESHOLD_: '1048576',
} as const;
