# When a deployment may begin, and who must agree. A change of this file is reviewed and
# deployed like any other, under the policy that was in effect before it.
#
# Omitted settings have their defaults. Those of production are spelled out below.
# They apply to any other name too, except for these two, which need no approval for most changes:
#   development   approval from risk Critical, 1 hour to approve, no automatic rollback
#   staging       approval from risk High, 4 hours to approve, automatic rollback
environments:
  production:
    requiresApproval: true            # each deployment waits for `honua deployment approve`
    minimumApprovers: 1               # distinct people
    forbidAuthorApproval: false       # true: those who wrote the commits do not count
    approvalTimeout: "24:00:00"       # then the deployment fails as expired
    autoRollback: true                # a failed verification activates the last good one again
    minimumRiskLevelForApproval: Medium

    # Deployments begin within this window only; outside it they wait as Pending.
    # allowedDays: [Monday, Tuesday, Wednesday, Thursday]
    # allowedHours: { start: "09:00", end: "17:00" }
    # timeZone: Europe/Vienna

    # No deployment starts during a blackout, even within the window.
    # blackouts:
    #   - { from: "2030-12-20", to: "2031-01-06", reason: "end of the year" }
