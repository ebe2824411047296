git:
  url: ssh://git@git.example.com/your-org/honua-config.git
