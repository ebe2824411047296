# Scheduled backups, on one volume that all voters share. They take turns, and the backups outlive the voters' own volumes.
# The other files of this folder are generated from the chart, with these values on top of the base's.
backups:
  volume: { enabled: true }
