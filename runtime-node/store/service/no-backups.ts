/** What a node without a backup store says to whoever asks for backups, by either wire. */

export const NO_BACKUPS = {
  outcome: 'NotConfigured',
  detail:
    'this node has no store for backups: start it with --backup-store FOLDER or --backup-store s3://BUCKET/PREFIX',
} as const;
