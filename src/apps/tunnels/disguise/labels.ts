/**
 * What users are told about every carrier, with every shaping. test/apps/tunnels/disguise holds it against the
 * recordings.
 */
export const carrierLabel = 'recognisable by the sizes and times of its packets';
