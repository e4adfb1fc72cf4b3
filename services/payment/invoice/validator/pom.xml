<?xml version="1.0" encoding="UTF-8"?>
<!-- The jars with which `./dev e-invoice` validates electronic invoices. It checks them against jars.sha256, which is
     the output of `sha256sum *.jar`. Validate.java names the versions of the rules in them. -->
<project xmlns="http://maven.apache.org/POM/4.0.0"
         xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"
         xsi:schemaLocation="http://maven.apache.org/POM/4.0.0 https://maven.apache.org/xsd/maven-4.0.0.xsd">
  <modelVersion>4.0.0</modelVersion>
  <groupId>io.hexcab</groupId>
  <artifactId>e-invoice-validator</artifactId>
  <version>1</version>
  <packaging>pom</packaging>
  <dependencies>
    <!-- The rules of EN 16931 that CEN publishes, compiled from Schematron to XSLT. -->
    <dependency>
      <groupId>com.helger.phive.rules</groupId>
      <artifactId>phive-rules-en16931</artifactId>
      <version>4.3.7</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <!-- The rules of XRechnung that KoSIT publishes, compiled in the same way. -->
    <dependency>
      <groupId>com.helger.phive.rules</groupId>
      <artifactId>phive-rules-xrechnung</artifactId>
      <version>4.2.3</version>
      <exclusions><exclusion><groupId>*</groupId><artifactId>*</artifactId></exclusion></exclusions>
    </dependency>
    <!-- The OASIS schemas of UBL 2.1, and the schemas that they import. -->
    <dependency>
      <groupId>com.helger.ubl</groupId>
      <artifactId>ph-ubl21</artifactId>
      <version>10.2.0</version>
    </dependency>
    <!-- Runs the XSLT. -->
    <dependency>
      <groupId>net.sf.saxon</groupId>
      <artifactId>Saxon-HE</artifactId>
      <version>13.1</version>
    </dependency>
  </dependencies>
  <build>
    <pluginManagement>
      <plugins>
        <plugin>
          <groupId>org.apache.maven.plugins</groupId>
          <artifactId>maven-dependency-plugin</artifactId>
          <version>3.11.0</version>
        </plugin>
      </plugins>
    </pluginManagement>
  </build>
</project>
