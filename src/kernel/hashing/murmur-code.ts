/** WebAssembly of tools/assembly/murmur.ts in base64, written by `npm run assembly`. */
export const murmurCode = [
  'AGFzbQEAAAABCgJgAn9/AGABfwACDwEDZW52Bm1lbW9yeQIAAAMDAgABBxwDBmFic29yYgABBmZpbmlzaAAABm1lbW9yeQIACvQCAtEBAQJ+QQAg',
  'Aa0iAkEIKQMAIAApAxhC/6aWurKo6/rMAH5CIYlC1aeJipHy3uGHf36FhSIDIAMgAkEAKQMAIAApAxBC1aeJipHy3uGHf35CH4lC/6aWurKo6/rM',
  'AH6FhXwiAnwiAyADQiGIhULNmdbq/vrrqH9+IgMgA0IhiIVC09iX1OG/rudEfiIDIANCIYiFIgMgAiACQiGIhULNmdbq/vrrqH9+IgIgAkIhiIVC',
  '09iX1OG/rudEfiICIAJCIYiFfCICNwMAQQggAiADfDcDAAueAQICfgF/QQApAwAhAkEIKQMAIQEDQCAAIANLBEAgAiADKQMQQtWniYqR8t7hh39+',
  'Qh+JQv+mlrqyqOv6zAB+hUIbiSABfEIFfkKpzvOWBXwiAiABIAMpAxhC/6aWurKo6/rMAH5CIYlC1aeJipHy3uGHf36FQh+JfEIFfkK1taXCA3wh',
  'ASADQRBqIQMMAQsLQQAgAjcDAEEIIAE3AwAL',
].join('');
